<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.ottla</groupId>
    <artifactId>ottla</artifactId>
    <version>2.0.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>ottla-system-tests</artifactId>
  <name>Ottla system tests</name>
  <description>Black-box tests of the packaged server with curl, a browser, the Java client, Kafka clients and process kills.</description>

  <properties>
    <ottla.summary.skip>false</ottla.summary.skip>
  </properties>

  <dependencies>
    <!-- The server that the tests start as a process of its own. -->
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-server</artifactId><scope>test</scope></dependency>
    <!-- Some tests run the CLI. As a pom, it only makes this module the last one, and adds nothing to the class path. -->
    <dependency>
      <groupId>io.ottla</groupId><artifactId>ottla-cli</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-driver</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-client</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>test</scope></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <!-- The browser driver is 200 MB, so only the `browser` profile includes it. -->
    <dependency>
      <groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><scope>test</scope>
      <exclusions><exclusion><groupId>com.microsoft.playwright</groupId><artifactId>driver-bundle</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>com.deque.html.axe-core</groupId><artifactId>playwright</artifactId><scope>test</scope>
      <exclusions><exclusion><groupId>com.microsoft.playwright</groupId><artifactId>driver-bundle</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>com.deque.html.axe-core</groupId><artifactId>dequeutilites</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compilerArgs combine.children="append">
            <!-- There are no main classes, and javac would warn that their directory is missing. -->
            <arg>-Xlint:-path</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration><skipIfEmpty>true</skipIfEmpty></configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <ottla.server.target>${project.basedir}/../../server/target</ottla.server.target>
          </systemPropertyVariables>
          <excludes combine.children="append">
            <!-- These need third-party programs. The scripts `console`, `clients` and `ecosystem` in qa/checks run them. -->
            <exclude>io/ottla/browser/**, io/ottla/compatibility/**</exclude>
          </excludes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>summary</id>
            <phase>verify</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <skip>${ottla.summary.skip}</skip>
              <executable>${java.home}/bin/java</executable>
              <workingDirectory>${project.basedir}/../..</workingDirectory>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>build/TestSummary.java</argument>
                <argument>--after-verify</argument>
                <argument>${maven.build.timestamp}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>browser</id>
      <dependencies>
        <dependency><groupId>com.microsoft.playwright</groupId><artifactId>driver-bundle</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
