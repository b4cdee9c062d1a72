package dev.rafthttp.testkit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Configures Awaitility to poll immediately and then every 10 ms. With the default interval of 100 ms, polling delays
 * made up a third of the total test time. The interval grows during long waits to reduce CPU usage. JUnit registers
 * this extension automatically in every module that uses the testkit.
 */
public final class AwaitDefaults implements BeforeAllCallback {
    private static final long MIN_POLL_MILLIS = 10;
    private static final long MAX_POLL_MILLIS = 100;

    /** Awaitility's default of 10 s is too short for a busy machine. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultPollDelay(Duration.ZERO);
        Awaitility.setDefaultPollInterval(
                (polls, last) -> Duration.ofMillis(Math.min(Math.max(MIN_POLL_MILLIS, 2L * polls), MAX_POLL_MILLIS)));
        Awaitility.setDefaultTimeout(TIMEOUT);
    }
}
