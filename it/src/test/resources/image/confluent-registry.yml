services:
  kafka:
    image: tidelog
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qk
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
  schema-registry:
    image: tidelog
    depends_on: [kafka]
    environment:
      SCHEMA_REGISTRY_HOST_NAME: schema-registry
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: PLAINTEXT://kafka:9092
      SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8081
    healthcheck:
      test: curl -f http://localhost:8081/subjects && tidelog-ready
      interval: 2s
      retries: 60
  setup:
    image: tidelog
    depends_on:
      schema-registry: {condition: service_healthy}
    entrypoint: [/bin/sh, -ec]
    command:
      - |
        echo '{"type": "record", "name": "Greeting", "fields": [{"name": "text", "type": "string"}]}' >/tmp/greeting.avsc
        tidelog schemas register greetings-value /tmp/greeting.avsc --registry http://schema-registry:8081
        echo '{"text": "hello"}' | tidelog produce greetings --encode -b kafka:9092
        tidelog consume greetings --count 1 --from earliest --registry http://schema-registry:8081 --template '{value.text}' -b kafka:9092
