# An image that stands in for apache/kafka, confluentinc/cp-kafka and bitnami/kafka; see docs/start/container.md.
FROM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/root/.m2 ./dev dist image && mv dist/target/image /image

FROM debian:13-slim
LABEL org.opencontainers.image.title="Tidelog" \
    org.opencontainers.image.description="A broker for Kafka clients, as one node or a cluster" \
    org.opencontainers.image.licenses="Apache-2.0"
# Many compose files check the broker's health with nc, and the registry's with curl.
RUN apt-get update \
    && apt-get install -y --no-install-recommends netcat-openbsd curl \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /image/ /
# The user is that of apache/kafka and confluentinc/cp-kafka. Group 0 can write too, as in
# bitnami/kafka and on platforms that assign an arbitrary user id.
RUN useradd --uid 1000 --no-create-home --groups 0 appuser \
    && mkdir -p /tmp/kraft-combined-logs /tmp/kafka-logs \
    && set -- /var/lib/kafka /var/log/kafka /bitnami/kafka /home/appuser /etc/kafka /etc/confluent/docker \
        /mnt/shared/config /opt/bitnami/kafka /opt/kafka/config /opt/kafka/libs /opt/kafka/logs /tmp/k*-logs \
    && chown -R appuser:0 "$@" && chown appuser:0 /opt/kafka \
    && chmod -R g+w "$@" && chmod g+w /opt/kafka
# Health checks that were written for confluentinc/cp-kafka use /dev/tcp and &> in sh.
RUN ln -sf bash /bin/sh
ENV PATH=/opt/tidelog/bin:/opt/kafka/bin:/opt/tidelog/runtime/bin:$PATH \
    JAVA_HOME=/opt/tidelog/runtime \
    LANG=C.UTF-8 \
    TIDELOG_CLASS_ARCHIVES=use
USER 1000
WORKDIR /home/appuser
VOLUME ["/var/lib/kafka/data"]
EXPOSE 9092
# A compose file's own check inherits these options, so they end with the first success.
HEALTHCHECK --start-period=2m --start-interval=1s CMD ["tidelog-ready", "--await-server", "20"]
# Not an ENTRYPOINT: Testcontainers replaces the command with its own script, which calls this one.
CMD ["/etc/kafka/docker/run"]
