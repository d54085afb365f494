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
  <artifactId>tidelog-junit</artifactId>
  <name>Tidelog JUnit</name>
  <description>A JUnit extension that runs an embedded broker, also for Spring tests</description>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-embedded</artifactId></dependency>
    <!-- The user's build chooses the versions of JUnit, Spring and kafka-clients. Only Spring loads the classes that need Spring. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-context</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka-test</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <!-- Until tidelog-embedded is packaged, as in `mvn test` or an IDE, it takes the broker from the class path. -->
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-cluster</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-console</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
