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

/** A command that parses a command line into a mixin, and evaluates it instead of running anything. */
public abstract class Probe<T> implements Callable<Integer> {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private @Nullable T result;

    protected abstract T evaluate();

    @Override
    public final Integer call() {
        result = evaluate();
        return 0;
    }

    /** The result for valid options, separated by spaces. */
    public final T parse(String options) {
        assertThat(run(options)).as(err.toString(StandardCharsets.UTF_8)).isZero();
        return Objects.requireNonNull(result);
    }

    /** The error for invalid options, without the command's name. */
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
