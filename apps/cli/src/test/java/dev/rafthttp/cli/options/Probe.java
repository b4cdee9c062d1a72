package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** A test command that parses its arguments into a mixin and captures the resulting value. */
public abstract class Probe<T> implements Callable<Integer> {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private @Nullable T result;

    protected abstract T evaluate();

    @Override
    public final Integer call() {
        result = evaluate();
        return 0;
    }

    /** Parses space-separated options, asserts that they are valid, and returns the result. */
    public final T parse(String options) {
        assertThat(run(options)).as(err.toString(StandardCharsets.UTF_8)).isZero();
        return Objects.requireNonNull(result);
    }

    /** Asserts that the options are invalid, and returns the error message without the command prefix. */
    public final String error(String options) {
        assertThat(run(options)).as(err.toString(StandardCharsets.UTF_8)).isEqualTo(2);
        return err.toString(StandardCharsets.UTF_8).strip().substring("rafthttp probe: ".length());
    }

    private int run(String options) {
        String[] args = ("probe " + options).strip().split(" +", -1);
        return Commands.run(
                args, Map.of(), System.out, new PrintStream(err, true, StandardCharsets.UTF_8), List.of(this));
    }
}
