<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %msg%n</pattern>
    </encoder>
  </appender>
  <!-- The transport's threads log too, and must not wait for a slow terminal or disk. -->
  <appender name="async" class="ch.qos.logback.classic.AsyncAppender">
    <neverBlock>true</neverBlock>
    <appender-ref ref="stderr"/>
  </appender>
  <!-- Main logs directly, because the process exits right after its error. -->
  <logger name="dev.rafthttp.examples.raft.Main" additivity="false">
    <appender-ref ref="stderr"/>
  </logger>
  <logger name="dev.rafthttp.examples" level="info"/>
  <root level="warn">
    <appender-ref ref="async"/>
  </root>
</configuration>
