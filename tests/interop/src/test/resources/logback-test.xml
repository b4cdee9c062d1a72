<configuration>
  <!-- There is one more with the fixtures, of which logback would tell at every start. -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- What the relays counted, and how long the members took to be well again. -->
  <logger name="dev.rafthttp.interop" level="INFO"/>
  <root level="ERROR">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
