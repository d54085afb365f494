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
  <artifactId>tidelog-cli</artifactId>
  <name>Tidelog cli</name>
  <description>The tidelog program</description>
  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- Many of these tests wait for timers and for Kafka's clients. -->
    <forkCount>3</forkCount>
  </properties>
  <dependencies>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-broker</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-cluster</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-console</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-storage</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-disk</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-record</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <!-- `tidelog dump` decodes the internal topics with Kafka's record classes, which print JSON. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-share-coordinator</artifactId>
      <exclusions>
        <exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId></dependency>
    <!-- Last, so that a command that does not use them does not open their jars. -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-storage-api</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-tiered</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-backup</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-schemas</artifactId></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <!-- What the launcher runs: cli/target/tidelog.jar, whose manifest names the jars in cli/target/lib. -->
    <finalName>tidelog</finalName>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <mainClass>io.tidelog.cli.Tidelog</mainClass>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- After a change of the version, a class path of lib/* would also have the jars of the previous one. -->
            <id>other-versions</id>
            <phase>prepare-package</phase>
            <goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}/lib</directory>
                  <includes><include>tidelog-*.jar</include></includes>
                  <excludes><exclude>*-${project.version}.jar</exclude></excludes>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
              <overWriteSnapshots>true</overWriteSnapshots>
              <silent>true</silent>
            </configuration>
          </execution>
          <execution>
            <!-- Written last, and at every build: the launcher compares its age with that of the sources. -->
            <id>built</id>
            <phase>package</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <prefix>lib</prefix>
              <pathSeparator>:</pathSeparator><fileSeparator>/</fileSeparator>
              <outputFile>${project.build.directory}/tidelog.built</outputFile>
              <regenerateFile>true</regenerateFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
