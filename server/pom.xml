<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.ottla</groupId>
    <artifactId>ottla</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>ottla-server</artifactId>
  <name>Ottla server</name>
  <description>The main program: reads the configuration, wires, starts and stops.</description>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-metrics</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-disk</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-peer</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-replication</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-access</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-log</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-broker</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-http</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-kafka</artifactId></dependency>
    <dependency><groupId>net.logstash.logback</groupId><artifactId>logstash-logback-encoder</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-core</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-testkit</artifactId><scope>test</scope></dependency>
    <!-- Only tests name it; with the scope "test" it would be missing where the brokers need it. -->
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>ottla-server</finalName>
    <plugins>
      <!-- `./ottla` runs from this jar and target/lib, and takes them for fresh if the jar is younger than every source. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>class-path</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
              <includeScope>runtime</includeScope>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- A server's first steps, so that Java keeps their classes ready: see StartUpTraining. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>start-up-cache</id>
            <phase>package</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>${java.command}</executable>
              <!-- The training ends itself after two minutes; this is for a Java that hangs while it writes the cache. -->
              <timeout>600000</timeout>
              <successCodes>
                <!-- Whatever becomes of it: a server starts without a cache, too. -->
                <successCode>0</successCode>
                <successCode>1</successCode>
                <successCode>134</successCode>
              </successCodes>
              <arguments>
                <argument>-XX:AOTCacheOutput=${project.build.directory}/ottla-server.aot</argument>
                <argument>-Xlog:cds=off</argument>
                <argument>-Xlog:aot=off</argument>
                <argument>--sun-misc-unsafe-memory-access=allow</argument>
                <argument>--enable-native-access=ALL-UNNAMED</argument>
                <argument>-Xmx512m</argument>
                <argument>-cp</argument>
                <argument>${project.build.directory}/ottla-server.jar:${project.build.directory}/lib/*</argument>
                <argument>io.ottla.server.StartUpTraining</argument>
              </arguments>
              <outputFile>${project.build.directory}/start-up-training.log</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
