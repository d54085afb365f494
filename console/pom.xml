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
  <artifactId>tidelog-console</artifactId>
  <name>Tidelog console</name>
  <description>The web console, its JSON API, metrics and health checks</description>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-broker</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-storage</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-disk</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-record</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-http</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-inspect</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- StaticFiles and src/test/node/package.json name this version too. -->
    <dependency><groupId>org.mvnpm</groupId><artifactId>htm</artifactId><version>3.1.1</version></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-schemas</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-registry</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-tiered</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-cluster</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
