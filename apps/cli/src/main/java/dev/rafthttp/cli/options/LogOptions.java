package dev.rafthttp.cli.options;

import ch.qos.logback.classic.Level;
import picocli.CommandLine.Option;

/** Logging options. */
@Section("Logging")
public final class LogOptions {
    @Option(
            names = "--log-level",
            paramLabel = "LEVEL",
            defaultValue = "info",
            description = "Minimum log level: trace, debug, info, warn or error.")
    private Logs.Threshold level = Logs.Threshold.INFO;

    @Option(
            names = "--log-format",
            paramLabel = "FORMAT",
            defaultValue = "text",
            description = "Log format: text or json. Logs are written to standard error.")
    private Logs.Format format = Logs.Format.TEXT;

    /** Configures logging for the process. */
    public void apply() {
        Logs.configure(format, Level.toLevel(level.name()));
    }
}
