<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.eclipse.jetty" level="warn"/>
  <logger name="dev.rafthttp.kvstore" level="${RAFTHTTP_LOG_LEVEL:-info}"/>
  <!-- The demo sets the fallback, because Raft and the transport would log every step of its failover. -->
  <root level="${RAFTHTTP_LOG_LEVEL:-${kvstore.log.level:-info}}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
