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
  <artifactId>tidelog-embedded</artifactId>
  <name>Tidelog embedded</name>
  <description>A broker for tests that runs beside any version of kafka-clients</description>
  <properties>
    <!-- Not target/classes, where the next build's tests would find the jars of this build. -->
    <jar.contents>${project.build.directory}/jar-contents</jar.contents>
    <bundles.provided>true</bundles.provided>
    <!-- The soak tests need a heap without the leftovers of other classes. The gate omits them, and sets this to true. -->
    <reuseForks>false</reuseForks>
  </properties>
  <dependencies>
    <!-- Provided, so that users inherit nothing: the jar carries the broker and its libraries. -->
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-broker</artifactId><scope>provided</scope></dependency>
    <!-- Early, because a lookup copies all jars before the one that it needs. -->
    <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-console</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-cluster</artifactId><scope>provided</scope></dependency>
    <!-- The embedded broker tiers and backs up only to a directory. -->
    <dependency>
      <groupId>io.tidelog</groupId><artifactId>tidelog-tiered</artifactId><scope>provided</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.tidelog</groupId><artifactId>tidelog-backup</artifactId><scope>provided</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>io.tidelog</groupId><artifactId>tidelog-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- After a change of the version, the jar would also bundle the jars of the previous one. -->
            <id>other-versions</id>
            <phase>prepare-package</phase>
            <goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}</directory>
                  <includes><include>**/tidelog-*.jar</include></includes>
                  <excludes><exclude>**/*-${project.version}*.jar</exclude></excludes>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>own-classes</id>
            <phase>prepare-package</phase>
            <goals><goal>copy-resources</goal></goals>
            <configuration>
              <outputDirectory>${jar.contents}</outputDirectory>
              <resources>
                <resource><directory>${project.build.outputDirectory}</directory></resource>
                <resource>
                  <directory>${project.basedir}/../dist/licenses</directory>
                  <targetPath>META-INF/tidelog/licenses</targetPath>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>bundled-jars</id>
            <phase>prepare-package</phase>
            <goals><goal>copy-dependencies</goal><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>provided</includeScope>
              <outputDirectory>${jar.contents}/META-INF/tidelog/lib</outputDirectory>
              <overWriteSnapshots>true</overWriteSnapshots>
              <outputFile>${jar.contents}/META-INF/tidelog/classpath</outputFile>
              <prefix>lib</prefix>
              <fileSeparator>/</fileSeparator>
              <pathSeparator>,</pathSeparator>
              <silent>true</silent>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <classesDirectory>${jar.contents}</classesDirectory>
          <!-- The bundled jars are compressed already, and the first startup would have to inflate them. -->
          <archive><compress>false</compress></archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
