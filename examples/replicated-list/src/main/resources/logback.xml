<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%-5level %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Members warn about each other while they start and stop. Set RAFTHTTP_LOG_LEVEL=info to see that. -->
  <logger name="dev.rafthttp" level="${RAFTHTTP_LOG_LEVEL:-error}"/>
  <root level="error">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
