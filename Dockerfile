# An image that stands in for apache/kafka; see docs/start/container.md.
FROM maven:3.9-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
RUN ./dev dist runtime \
    && mkdir /opt/tidelog \
    && tar -xzf dist/target/tidelog-*-linux-*.tar.gz -C /opt/tidelog --strip-components=1

FROM debian:13-slim
# Many compose files check the broker's health with nc.
RUN apt-get update \
    && apt-get install -y --no-install-recommends netcat-openbsd \
    && rm -rf /var/lib/apt/lists/*
# The user and directories are those of apache/kafka, so that its volumes keep working.
# Group 0 can write the data directory, for platforms that assign an arbitrary user id.
RUN useradd --uid 1000 --create-home appuser \
    && mkdir -p /etc/kafka/secrets /mnt/shared/config /opt/kafka/libs \
    && install -d -o appuser -g 0 -m 775 /var/lib/kafka /var/lib/kafka/data
COPY --from=build /opt/tidelog /opt/tidelog
COPY dist/container/run /etc/kafka/docker/run
ENV PATH=/opt/tidelog/bin:$PATH \
    LANG=C.UTF-8 \
    TIDELOG_CLASS_ARCHIVES=use
USER 1000
VOLUME ["/var/lib/kafka/data"]
EXPOSE 9092
# Not an ENTRYPOINT: Testcontainers replaces the command with its own script, which calls this one.
CMD ["/etc/kafka/docker/run"]
