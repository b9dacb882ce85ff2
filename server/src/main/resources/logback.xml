<?xml version="1.0" encoding="UTF-8"?>
<!-- Logs to standard error: Ottla at INFO, libraries at WARN. `Logging` applies the configured levels and format once the settings have
     been read. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>

  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <filter class="io.ottla.server.RatisLogFilter"/>
    <encoder class="io.ottla.server.EscapingEncoder">
      <encoder class="ch.qos.logback.classic.encoder.PatternLayoutEncoder">
        <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS,UTC}Z %-5level %logger{0} %replace(%msg){'[\r\n]+', ' | '}%n%ex{12}</pattern>
      </encoder>
    </encoder>
  </appender>

  <!-- On a full disk, Ratis logs an error for every pending journal entry, so these lines omit the stack trace. The failing broker logs the
       cause once, with its trace. -->
  <appender name="STDERR_WITHOUT_TRACES" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <filter class="io.ottla.server.RatisLogFilter"/>
    <encoder class="io.ottla.server.EscapingEncoder">
      <encoder class="ch.qos.logback.classic.encoder.PatternLayoutEncoder">
        <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS,UTC}Z %-5level %logger{0} %.-300replace(%msg){'[\r\n]+', ' | '}%n%nopex</pattern>
      </encoder>
    </encoder>
  </appender>

  <logger name="org.apache.ratis.server.raftlog" additivity="false">
    <appender-ref ref="STDERR_WITHOUT_TRACES"/>
  </logger>
  <!-- These libraries log the mistakes in submitted schemas and values, so a client could flood the log. -->
  <logger name="com.networknt" level="OFF"/>
  <logger name="org.apache.avro" level="OFF"/>
  <!-- Jetty's parsers log malformed requests, for which the same applies. -->
  <logger name="org.eclipse.jetty.http" level="OFF"/>
  <logger name="org.eclipse.jetty.http2" level="OFF"/>
  <logger name="org.eclipse.jetty.server.Response" level="OFF"/>
  <logger name="org.eclipse.jetty.util.HostPort" level="OFF"/>
  <!-- The access log, enabled by the setting log.access. -->
  <logger name="access" level="OFF"/>
  <logger name="io.ottla" level="${ottla.log.level:-INFO}"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
