<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n</pattern></encoder>
  </appender>
  <!-- The tests inject failures, so the resulting log output is off by default. -->
  <logger name="org.apache.ratis" level="${ottla.log:-OFF}"/>
  <logger name="io.ottla" level="${ottla.log:-OFF}"/>
  <logger name="org.apache.kafka" level="${ottla.log:-OFF}"/>
  <logger name="access" level="${ottla.log:-OFF}"/>
  <logger name="audit" level="${ottla.log:-OFF}"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
