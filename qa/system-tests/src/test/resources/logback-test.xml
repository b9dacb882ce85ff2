<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n</pattern></encoder>
  </appender>
  <!-- Kafka's clients lose servers on purpose here; what matters is asserted. -->
  <logger name="org.apache.kafka" level="${kafka.log:-OFF}"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
