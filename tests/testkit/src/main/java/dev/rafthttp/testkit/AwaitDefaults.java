package dev.rafthttp.testkit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets every test look at once for what it waits for, and again after 10 ms; Awaitility's own are 100 ms, a third of the time
 * of all tests together. The pauses grow during a long wait, because each look takes the cores from what is awaited. Found by JUnit by itself, in every module with the testkit.
 */
public final class AwaitDefaults implements BeforeAllCallback {
    private static final long FIRST_PAUSE_MILLIS = 10;
    private static final long LONGEST_PAUSE_MILLIS = 100;

    /** What is late on a busy machine is not wrong. Awaitility's own is 10 s. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultPollDelay(Duration.ZERO);
        Awaitility.setDefaultPollInterval((looks, last) ->
                Duration.ofMillis(Math.min(Math.max(FIRST_PAUSE_MILLIS, 2L * looks), LONGEST_PAUSE_MILLIS)));
        Awaitility.setDefaultTimeout(PATIENCE);
    }
}
