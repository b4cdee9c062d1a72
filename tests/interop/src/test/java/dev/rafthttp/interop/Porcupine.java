package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.testkit.Checkout;
import java.nio.file.Path;
import java.time.Duration;

/** Judges a {@link History}: the Go program in {@code tests/interop/linearizable}, which is built when it is needed. */
final class Porcupine {
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private static final String LINEARIZABLE = "\\d+ answered, \\d+ not: Ok";

    private Porcupine() {}

    /** Why it cannot be built here; empty if it can. */
    static String unavailable() {
        return Commands.isOnPath("go") ? "" : "there is no go on the PATH, which builds the checker of histories";
    }

    /**
     * Holds a history to one store that answers each operation between its begin and its end. The same history with a
     * stale read put in must fail.
     *
     * @return how many operations were answered
     */
    static int assertLinearizable(Path history) {
        Path source = Checkout.resolve("tests/interop/linearizable");
        Path program = Checkout.resolve("tests/interop/target/judge-of-histories");
        Commands.run(LIMIT, "bash", "-c", "cd \"$0\" && go build -o \"$1\" .", source.toString(), program.toString());
        String verdict =
                Commands.run(LIMIT, program.toString(), history.toString()).strip();
        assertThat(verdict).matches(LINEARIZABLE);
        assertThatThrownBy(() -> Commands.run(LIMIT, program.toString(), "-stale", history.toString()))
                .as("the same history with a stale read")
                .isInstanceOf(Commands.CommandFailed.class)
                .hasMessageContaining("Illegal");
        return Integer.parseInt(verdict.split(" ")[0]);
    }
}
