<?xml version="1.0" encoding="UTF-8"?>
<!-- Kafka's clients would log every failed connection attempt during a fault. The scenario prints the failures that reach its own code. -->
<configuration>
  <root level="OFF"/>
</configuration>
