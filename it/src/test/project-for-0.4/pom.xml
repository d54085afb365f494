<?xml version="1.0" encoding="UTF-8"?>
<!-- In release 0.4 the backup was in tidelog-tiered, and the registry in tidelog-console. ExamplesIT sets the version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>application</artifactId>
  <version>1.0</version>
  <properties>
    <maven.compiler.release>25</maven.compiler.release>
  </properties>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-broker</artifactId><version>${tidelog.version}</version></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-tiered</artifactId><version>${tidelog.version}</version></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-console</artifactId><version>${tidelog.version}</version></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-embedded</artifactId><version>${tidelog.version}</version></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>6.1.3</version><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>4.4.1</version><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
    </plugins>
  </build>
</project>
