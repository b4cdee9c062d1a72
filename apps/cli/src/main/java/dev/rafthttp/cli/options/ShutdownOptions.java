package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.ValidationErrors;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The option that says how long a command may take to stop. */
public final class ShutdownOptions {
    private static final String GRACE = "--shutdown-grace";

    @Option(
            names = GRACE,
            paramLabel = "TIME",
            defaultValue = "5s",
            description = "how long messages and requests in progress may take at the end (default 5s)")
    public String grace = "";

    /** Reads the option; a wrong value is added to the errors. */
    public Duration check(ValidationErrors errors) {
        return Values.duration(GRACE, grace, errors).orElse(Duration.ZERO);
    }
}
