<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <filter class="ch.qos.logback.classic.filter.ThresholdFilter">
      <level>${RAFTHTTP_LOG_LEVEL:-info}</level>
    </filter>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.eclipse.jetty" level="warn"/>
  <logger name="dev.rafthttp.kvstore" level="${RAFTHTTP_LOG_LEVEL:-info}"/>
  <!-- The demo sets the fallback, because Raft and the transport would log every step of its failover. -->
  <logger name="dev.rafthttp" level="${RAFTHTTP_LOG_LEVEL:-${kvstore.log.level:-info}}"/>
  <!-- The variable never lowers the level of other libraries, because MicroRaft logs the entries at DEBUG. -->
  <root level="${kvstore.log.level:-info}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
