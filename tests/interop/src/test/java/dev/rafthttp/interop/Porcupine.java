package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.nio.file.Path;
import java.time.Duration;

/** Checks a {@link History} with the Go program in {@code tests/interop/linearizable}, which is built on demand. */
final class Porcupine {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final String LINEARIZABLE = "\\d+ completed, \\d+ unacknowledged: Ok";

    private Porcupine() {}

    /**
     * Asserts that a history is linearizable, and that the checker rejects it once a stale read is injected.
     *
     * @return the number of completed operations
     */
    static int assertLinearizable(Path history) {
        Path source = Checkout.resolve("tests/interop/linearizable");
        Path program = Checkout.resolve("tests/interop/target/linearizable");
        Command.of("go", "build", "-o", program, ".")
                .in(source)
                .timeout(TIMEOUT)
                .check();
        String verdict = Command.of(program.toString(), history.toString())
                .timeout(TIMEOUT)
                .check()
                .strip();
        assertThat(verdict).matches(LINEARIZABLE);
        assertThatThrownBy(() -> Command.of(program.toString(), "-stale", history.toString())
                        .timeout(TIMEOUT)
                        .check())
                .as("history with an injected stale read")
                .isInstanceOf(Command.FailedException.class)
                .hasMessageContaining("Illegal");
        return Integer.parseInt(verdict.split(" ")[0]);
    }
}
