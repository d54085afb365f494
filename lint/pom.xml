<?xml version="1.0" encoding="UTF-8"?>
<!--
  Runs Error Prone over the sources and tests of all modules in one compilation, for `./dev check`.
  A compilation per module loads Error Prone again each time and takes several times as long.
  A new module adds its source directories here, and a new library its dependency.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tidelog</groupId>
    <artifactId>tidelog</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>tidelog-lint</artifactId>
  <name>Tidelog lint</name>
  <properties>
    <!-- A regular expression for the paths to check. The other sources are only read. -->
    <lint.files>.*</lint.files>
    <!-- The copy that `./dev lint` makes, with Error Prone's own @GuardedBy. -->
    <lint.sources>${project.build.directory}/sources</lint.sources>
  </properties>

  <!-- The sources are compiled as tests, so that they see the runtime dependencies of these too. -->
  <dependencies>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>${errorprone.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId></dependency>
    <dependency><groupId>org.apache.httpcomponents.core5</groupId><artifactId>httpcore5</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>de.siegmar</groupId><artifactId>fastcsv</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>url-connection-client</artifactId></dependency>
    <dependency><groupId>org.apache.avro</groupId><artifactId>avro</artifactId></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId></dependency>
    <dependency><groupId>com.squareup.wire</groupId><artifactId>wire-schema-jvm</artifactId></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId></dependency>
    <dependency><groupId>org.bitbucket.b_c</groupId><artifactId>jose4j</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency>
    <dependency><groupId>org.apache.kerby</groupId><artifactId>kerb-simplekdc</artifactId></dependency>
    <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-kafka</artifactId></dependency>
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId></dependency>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-annotations</artifactId><version>2.3.1</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-core-api</artifactId><version>2.3.1</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-core</artifactId><version>2.3.1</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-runtime</artifactId><version>2.3.1</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-connector-base</artifactId><version>2.3.0</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-connector-kafka</artifactId><version>5.1.0-2.3</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.jacoco</groupId><artifactId>org.jacoco.agent</artifactId><classifier>runtime</classifier></dependency>
    <dependency><groupId>org.jacoco</groupId><artifactId>org.jacoco.report</artifactId></dependency>
    <dependency><groupId>org.pitest</groupId><artifactId>pitest</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>2.2.2</version></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>1.37</version></dependency>
    <dependency>
      <groupId>net.openhft</groupId><artifactId>chronicle-queue</artifactId><version>2026.4</version>
      <exclusions><exclusion><groupId>net.openhft</groupId><artifactId>chronicle-analytics</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-context</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka-test</artifactId></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version><classifier>test</classifier></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-test-common-internal-api</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version><classifier>test-fixtures</classifier></dependency>
    <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy</artifactId><version>1.18.18</version></dependency>
    <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy-agent</artifactId><version>1.18.18</version></dependency>
    <dependency><groupId>org.objenesis</groupId><artifactId>objenesis</artifactId><version>3.7</version></dependency>
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j2-impl</artifactId><version>2.26.1</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compileSourceRoots>
            <root>${lint.sources}/disk/src/main/java</root>
            <root>${lint.sources}/disk/src/test/java</root>
            <root>${lint.sources}/testkit/src/main/java</root>
            <root>${lint.sources}/testkit/src/test/java</root>
            <root>${lint.sources}/record/src/main/java</root>
            <root>${lint.sources}/record/src/test/java</root>
            <root>${lint.sources}/storage/src/main/java</root>
            <root>${lint.sources}/storage/src/test/java</root>
            <root>${lint.sources}/broker/src/main/java</root>
            <root>${lint.sources}/broker/src/test/java</root>
            <root>${lint.sources}/network/src/main/java</root>
            <root>${lint.sources}/network/src/test/java</root>
            <root>${lint.sources}/inspect/src/main/java</root>
            <root>${lint.sources}/inspect/src/test/java</root>
            <root>${lint.sources}/objectstore/src/main/java</root>
            <root>${lint.sources}/objectstore/src/test/java</root>
            <root>${lint.sources}/backup/src/main/java</root>
            <root>${lint.sources}/backup/src/test/java</root>
            <root>${lint.sources}/http/src/main/java</root>
            <root>${lint.sources}/http/src/test/java</root>
            <root>${lint.sources}/registry/src/main/java</root>
            <root>${lint.sources}/registry/src/test/java</root>
            <root>${lint.sources}/tiered/src/main/java</root>
            <root>${lint.sources}/tiered/src/test/java</root>
            <root>${lint.sources}/cluster/src/main/java</root>
            <root>${lint.sources}/cluster/src/test/java</root>
            <root>${lint.sources}/schemas/src/main/java</root>
            <root>${lint.sources}/schemas/src/test/java</root>
            <root>${lint.sources}/console/src/main/java</root>
            <root>${lint.sources}/console/src/test/java</root>
            <root>${lint.sources}/cli/src/main/java</root>
            <root>${lint.sources}/cli/src/test/java</root>
            <root>${lint.sources}/embedded/src/main/java</root>
            <root>${lint.sources}/embedded/src/test/java</root>
            <root>${lint.sources}/junit/src/main/java</root>
            <root>${lint.sources}/junit/src/test/java</root>
            <root>${lint.sources}/examples/junit/src/main/java</root>
            <root>${lint.sources}/examples/junit/src/test/java</root>
            <root>${lint.sources}/examples/library/src/main/java</root>
            <root>${lint.sources}/examples/library/src/test/java</root>
            <root>${lint.sources}/examples/outbox/src/main/java</root>
            <root>${lint.sources}/examples/outbox/src/test/java</root>
            <root>${lint.sources}/it/src/test/java</root>
            <root>${lint.sources}/it/src/applications/java</root>
            <root>${lint.sources}/bench/src/main/java</root>
            <root>${lint.sources}/bench/src/test/java</root>
            <root>${lint.sources}/conformance/src/main/java</root>
            <root>${lint.sources}/coverage/src/test/java</root>
          </compileSourceRoots>
          <testIncludes><testInclude>%regex[${lint.files}]</testInclude></testIncludes>
          <implicit>none</implicit>
          <compilerArgs combine.self="override">
            <arg>-Xlint:none</arg>
            <!-- `./dev lint` fails for the warnings, except those from which an older file is exempt. -->
            <arg>-Xmaxwarns</arg>
            <arg>100000</arg>
            <arg>-XDcompilePolicy=simple</arg>
            <arg>--should-stop=ifError=FLOW</arg>
            <!-- Off: matters of taste, and EnumOrdinal, which also minds values()[random.nextInt(n)]. -->
            <arg>-Xplugin:ErrorProne -XepExcludedPaths:.*/generated-sources/.* -Xep:EnumOrdinal:OFF -Xep:ArrayRecordComponent:OFF -Xep:FutureReturnValueIgnored:OFF -Xep:StatementSwitchToExpressionSwitch:OFF -Xep:OperatorPrecedence:OFF -Xep:BooleanLiteral:OFF -Xep:StringSplitter:OFF -Xep:VoidUsed:OFF -Xep:AddressSelection:OFF -Xep:CanonicalDuration:OFF -Xep:MissingSummary:OFF -Xep:CompareToZero:WARN -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
          </compilerArgs>
          <annotationProcessorPaths>
            <path>
              <groupId>com.google.errorprone</groupId>
              <artifactId>error_prone_core</artifactId>
              <version>${errorprone.version}</version>
            </path>
            <path>
              <groupId>com.uber.nullaway</groupId>
              <artifactId>nullaway</artifactId>
              <version>${nullaway.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
