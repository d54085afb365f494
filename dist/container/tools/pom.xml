<?xml version="1.0" encoding="UTF-8"?>
<!-- What Kafka's command-line tools need besides Tidelog's own jars. `./dev dist image` copies them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tidelog</groupId>
    <artifactId>tidelog</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>
  <artifactId>tidelog-kafka-tools</artifactId>
  <packaging>pom</packaging>
  <properties>
    <includeArtifactIds>argparse4j,jackson-dataformat-csv,kafka-tools,kafka-tools-api,kafka_2.13,log4j-api,scala-library,scala-logging_2.13</includeArtifactIds>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-tools</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
    </dependency>
  </dependencies>
</project>
