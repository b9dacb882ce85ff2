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

  <artifactId>ottla-broker</artifactId>
  <name>Ottla broker</name>
  <description>The use cases; owns brokers, accumulators and readers.</description>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-metrics</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-disk</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-access</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-peer</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-log</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-backup</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-replication</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-metadata</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-catalog</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-groups</artifactId></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId></dependency>
    <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-disk</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-replication</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.ottla</groupId><artifactId>ottla-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy-agent</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
