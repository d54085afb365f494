<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tidelog</groupId>
    <artifactId>tidelog</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>tidelog-bench</artifactId>
  <name>Tidelog bench</name>
  <description>Measurements beside Apache Kafka on the same machine; run by ./dev bench</description>
  <properties>
    <jmh.version>1.37</jmh.version>
  </properties>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-testkit</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-record</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-storage</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-embedded</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-junit</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server-common</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-storage</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-storage-api</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>2.2.2</version></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
    <dependency><groupId>tools.profiler</groupId><artifactId>async-profiler</artifactId><version>4.6</version><scope>runtime</scope></dependency>
    <!-- The peers of the library. Chronicle's analytics would report each run to its makers. -->
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>11.14.0</version></dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>3.55.0.0</version><scope>runtime</scope></dependency>
    <dependency>
      <groupId>net.openhft</groupId><artifactId>chronicle-queue</artifactId><version>2026.4</version>
      <exclusions><exclusion><groupId>net.openhft</groupId><artifactId>chronicle-analytics</artifactId></exclusion></exclusions>
    </dependency>
    <!-- Apache Kafka itself, started as a process of its own. -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>runtime</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>org.openjdk.jmh</groupId>
              <artifactId>jmh-generator-annprocess</artifactId>
              <version>${jmh.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
