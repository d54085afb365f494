apiVersion: v2
name: tidelog
description: A broker for Kafka clients, as one node or a cluster
type: application
version: 0.4.0
kubeVersion: ">=1.27.0-0"
