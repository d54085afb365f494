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
  <artifactId>tidelog-cluster</artifactId>
  <name>Tidelog cluster</name>
  <description>Membership and replication in a KRaft cluster</description>
  <properties>
    <!-- Many of these tests wait for timers and for Kafka's clients. -->
    <forkCount>3</forkCount>
  </properties>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-broker</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-storage</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-disk</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-record</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-metadata</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-raft</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server-common</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-backup</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-tiered</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
