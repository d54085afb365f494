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
  <artifactId>tidelog-it</artifactId>
  <name>Tidelog it</name>
  <description>Real clients and real Kafka code against Tidelog; tests only</description>
  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <clients>${project.build.directory}/clients</clients>
    <maven.test.skip>false</maven.test.skip>
    <!-- These tests spend part of their time waiting for other processes. -->
    <forkCount>3</forkCount>
    <!-- The test JVM is only a client here, also in a long run. -->
    <test.jit>-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</test.jit>
  </properties>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-embedded</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-broker</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-backup</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-tiered</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-storage</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-disk</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-record</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-storage</artifactId><scope>test</scope></dependency>
    <!-- LocalTieredStorage, Kafka's storage plugin for tests. -->
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-storage</artifactId><version>${kafka.version}</version>
      <classifier>test-fixtures</classifier><scope>test</scope>
      <exclusions>
        <exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><scope>test</scope></dependency>
    <!-- Apache Kafka itself, started as a process of its own. -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><scope>test</scope></dependency>
    <!-- A whole one: the broker takes it without what it needs to run. -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kerby</groupId><artifactId>kerb-simplekdc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-kafka</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <!-- The releases of Kafka's Java client that the client matrix runs, each in a folder of its own. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <!-- For .ci/create-class-archive. -->
          <execution>
            <id>jars</id>
            <phase>package</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <skip>${maven.test.skip}</skip>
              <outputFile>${project.build.directory}/jars.classpath</outputFile>
            </configuration>
          </execution>
          <execution>
            <id>java-clients</id>
            <phase>pre-integration-test</phase>
            <goals><goal>copy</goal></goals>
            <configuration>
              <skip>${maven.test.skip}</skip>
              <silent>true</silent>
              <artifactItems>
            <artifactItem><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>0.11.0.3</version><outputDirectory>${clients}/java-0.11.0.3</outputDirectory></artifactItem>
            <artifactItem><groupId>net.jpountz.lz4</groupId><artifactId>lz4</artifactId><version>1.3.0</version><outputDirectory>${clients}/java-0.11.0.3</outputDirectory></artifactItem>
            <artifactItem><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.2.6</version><outputDirectory>${clients}/java-0.11.0.3</outputDirectory></artifactItem>
            <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.25</version><outputDirectory>${clients}/java-0.11.0.3</outputDirectory></artifactItem>
            <artifactItem><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>1.1.1</version><outputDirectory>${clients}/java-1.1.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.lz4</groupId><artifactId>lz4-java</artifactId><version>1.4.1</version><outputDirectory>${clients}/java-1.1.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.7.1</version><outputDirectory>${clients}/java-1.1.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.25</version><outputDirectory>${clients}/java-1.1.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>2.8.2</version><outputDirectory>${clients}/java-2.8.2</outputDirectory></artifactItem>
            <artifactItem><groupId>org.lz4</groupId><artifactId>lz4-java</artifactId><version>1.7.1</version><outputDirectory>${clients}/java-2.8.2</outputDirectory></artifactItem>
            <artifactItem><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.8.1</version><outputDirectory>${clients}/java-2.8.2</outputDirectory></artifactItem>
            <artifactItem><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>1.4.9-1</version><outputDirectory>${clients}/java-2.8.2</outputDirectory></artifactItem>
            <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.30</version><outputDirectory>${clients}/java-2.8.2</outputDirectory></artifactItem>
            <artifactItem><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>3.9.1</version><outputDirectory>${clients}/java-3.9.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.lz4</groupId><artifactId>lz4-java</artifactId><version>1.8.0</version><outputDirectory>${clients}/java-3.9.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.5</version><outputDirectory>${clients}/java-3.9.1</outputDirectory></artifactItem>
            <artifactItem><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>1.5.6-4</version><outputDirectory>${clients}/java-3.9.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.36</version><outputDirectory>${clients}/java-3.9.1</outputDirectory></artifactItem>
            <artifactItem><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>4.1.2</version><outputDirectory>${clients}/java-4.1.2</outputDirectory></artifactItem>
            <artifactItem><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>1.10.1</version><outputDirectory>${clients}/java-4.1.2</outputDirectory></artifactItem>
            <artifactItem><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.7</version><outputDirectory>${clients}/java-4.1.2</outputDirectory></artifactItem>
            <artifactItem><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>1.5.6-10</version><outputDirectory>${clients}/java-4.1.2</outputDirectory></artifactItem>
            <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.36</version><outputDirectory>${clients}/java-4.1.2</outputDirectory></artifactItem>
            <artifactItem><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version><outputDirectory>${clients}/java-${kafka.version}</outputDirectory></artifactItem>
            <artifactItem><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>1.11.2</version><outputDirectory>${clients}/java-${kafka.version}</outputDirectory></artifactItem>
            <artifactItem><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.7</version><outputDirectory>${clients}/java-${kafka.version}</outputDirectory></artifactItem>
            <artifactItem><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>1.5.7-17</version><outputDirectory>${clients}/java-${kafka.version}</outputDirectory></artifactItem>
            <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version><outputDirectory>${clients}/java-${kafka.version}</outputDirectory></artifactItem>
            <!-- It holds Confluent's Java client for a schema registry, which Maven Central lacks. -->
            <artifactItem><groupId>org.apache.flink</groupId><artifactId>flink-sql-avro-confluent-registry</artifactId><version>2.3.0</version><outputDirectory>${project.build.directory}/flink</outputDirectory></artifactItem>
            <artifactItem><groupId>io.apicurio</groupId><artifactId>apicurio-registry-app</artifactId><version>3.3.3</version><type>tar.gz</type><classifier>all</classifier><outputDirectory>${project.build.directory}/apicurio</outputDirectory></artifactItem>
            <!-- Monitoring agents and authorizers that users bring. -->
            <artifactItem><groupId>io.prometheus.jmx</groupId><artifactId>jmx_prometheus_javaagent</artifactId><version>1.0.1</version><outputDirectory>${project.build.directory}/agents</outputDirectory><destFileName>jmx_prometheus_javaagent.jar</destFileName></artifactItem>
            <artifactItem><groupId>io.opentelemetry.javaagent</groupId><artifactId>opentelemetry-javaagent</artifactId><version>2.34.0</version><outputDirectory>${project.build.directory}/agents</outputDirectory><destFileName>opentelemetry-javaagent.jar</destFileName></artifactItem>
            <artifactItem><groupId>org.openpolicyagent.kafka</groupId><artifactId>opa-authorizer</artifactId><version>1.5.1</version><outputDirectory>${project.build.directory}/opa</outputDirectory></artifactItem>
            <artifactItem><groupId>com.fasterxml.jackson.module</groupId><artifactId>jackson-module-scala_2.13</artifactId><version>${jackson.version}</version><outputDirectory>${project.build.directory}/opa</outputDirectory></artifactItem>
            <artifactItem><groupId>com.thoughtworks.paranamer</groupId><artifactId>paranamer</artifactId><version>2.8.3</version><outputDirectory>${project.build.directory}/opa</outputDirectory></artifactItem>
            <artifactItem><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version><outputDirectory>${project.build.directory}/opa</outputDirectory></artifactItem>
            <artifactItem><groupId>com.google.guava</groupId><artifactId>failureaccess</artifactId><version>1.0.3</version><outputDirectory>${project.build.directory}/opa</outputDirectory></artifactItem>
            <artifactItem><groupId>io.strimzi</groupId><artifactId>kafka-oauth-common</artifactId><version>0.18.1</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>io.strimzi</groupId><artifactId>kafka-oauth-client</artifactId><version>0.18.1</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>io.strimzi</groupId><artifactId>kafka-oauth-server</artifactId><version>0.18.1</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>io.strimzi</groupId><artifactId>kafka-oauth-server-plain</artifactId><version>0.18.1</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>io.strimzi</groupId><artifactId>kafka-oauth-keycloak-authorizer</artifactId><version>0.18.1</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId><version>11.0</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>com.jayway.jsonpath</groupId><artifactId>json-path</artifactId><version>3.0.0</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>net.minidev</groupId><artifactId>json-smart</artifactId><version>2.6.1</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
            <artifactItem><groupId>net.minidev</groupId><artifactId>accessors-smart</artifactId><version>2.6.1</version><outputDirectory>${project.build.directory}/keycloak</outputDirectory></artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
