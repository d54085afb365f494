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
  <artifactId>tidelog-storage</artifactId>
  <name>Tidelog storage</name>
  <description>The log engine</description>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-disk</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-record</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-storage</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server-common</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
