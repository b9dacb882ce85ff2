<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n</pattern></encoder>
  </appender>
  <!-- The tests inject failures, so the resulting log output is off by default. -->
  <logger name="org.apache.kafka" level="${kafka.log:-OFF}"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
