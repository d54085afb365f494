# docs/operate/kubernetes.md explains these values.

# Required: where you have pushed the image, with its tag.
image: ""
imagePullSecrets: []

# 1, or at least 3. The first three pods are also controllers. A cluster can only grow.
replicaCount: 1
clusterDomain: cluster.local

# As in server.properties. Nested maps become names with dots, and a list becomes one value.
# The chart stores them in a Secret.
settings: {}
# NAME[:PARTITIONS[:REPLICAS]][:CONFIG=VALUE]... Startup creates those that are missing.
topics: []

storage:
  size: 10Gi
  className: ""
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}
# How long a pod of a cluster waits until it can stop without an outage, also for a pod that is down.
safeStopSeconds: 600
# Pods spread evenly over the nodes that they may use, and share nodes only if there are too few.
# ScheduleAnyway makes that a preference.
spread: DoNotSchedule
nodeSelector: {}
tolerations: []
# The user and the group of the volume. With "auto" the platform assigns them, as OpenShift does.
userId: 1000
# An existing account, for example with a cloud role for the backup.
serviceAccountName: ""
podAnnotations: {}
# As in a container's env.
extraEnv: []

# A Secret with tls.crt, tls.key and ca.crt. All listeners then use TLS.
tlsSecret: ""
# A Secret with client-users, client-passwords and node-password. All listeners then need a login.
usersSecret: ""
# Allows listeners without a login. Any pod can then read and change all records, and act as a node.
allowInsecure: false
acls:
  # Users may then do only what ACLs allow. It needs usersSecret.
  enabled: false
  # The names of the users that may do everything.
  superUsers: []

external:
  # One HOST:PORT for each pod. Each pod then gets its own Service with that port.
  addresses: []
  # Or NodePort.
  type: LoadBalancer
  # For these Services.
  annotations: {}
  # Allows access from outside without usersSecret or tlsSecret.
  allowInsecure: false

metrics:
  # Adds Prometheus' annotations and opens port 9404.
  enabled: false

registry:
  # Serves the schema registry on port 8081 of the Service, with the TLS and the login of the clients.
  enabled: false

backup:
  # s3://bucket/prefix
  location: ""
  # A Secret whose keys become variables, such as AWS_ACCESS_KEY_ID.
  secret: ""
  # A single node with an empty volume restores the newest point, and continues the backup.
  restoreOnEmptyVolume: false
