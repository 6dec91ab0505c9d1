<?xml version="1.0" encoding="UTF-8"?>
<!-- Used if your module has Logback, as with Spring Boot. Its default level, DEBUG, would log every Redis command. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d %level [%thread] %logger: %message%n</pattern>
    </encoder>
  </appender>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
