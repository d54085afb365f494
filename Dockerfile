# An image that stands in for apache/kafka, confluentinc/cp-kafka and bitnami/kafka; see docs/start/container.md.
FROM maven:3.9-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
RUN ./dev dist image && mv dist/target/image /image

FROM debian:13-slim
# Many compose files check the broker's health with nc, and the registry's with curl.
RUN apt-get update \
    && apt-get install -y --no-install-recommends netcat-openbsd curl \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /image/ /
# The user is that of apache/kafka and confluentinc/cp-kafka. Group 0 can write too, as in
# bitnami/kafka and on platforms that assign an arbitrary user id.
RUN useradd --uid 1000 --no-create-home --groups 0 appuser \
    && mkdir -p /tmp/kraft-combined-logs /tmp/kafka-logs \
    && set -- /var/lib/kafka /bitnami/kafka /home/appuser /etc/confluent/docker /tmp/k*-logs \
    && chown -R appuser:0 "$@" \
    && chmod -R g+w "$@"
ENV PATH=/opt/tidelog/bin:/opt/kafka/bin:$PATH \
    LANG=C.UTF-8 \
    TIDELOG_CLASS_ARCHIVES=use
USER 1000
WORKDIR /home/appuser
VOLUME ["/var/lib/kafka/data"]
EXPOSE 9092
HEALTHCHECK --interval=2s --start-period=5m --retries=5 CMD ["tidelog-ready"]
# Not an ENTRYPOINT: Testcontainers replaces the command with its own script, which calls this one.
CMD ["/etc/kafka/docker/run"]
