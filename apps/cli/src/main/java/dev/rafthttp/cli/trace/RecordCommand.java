package dev.rafthttp.cli.trace;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LimitOptions;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.cli.tap.TapClient;
import dev.rafthttp.cli.tap.TapSource;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp trace record}: keeps the messages that pass a sidecar or relay. */
@Command(
        name = "record",
        description =
                "Keeps the messages that pass through a running sidecar or relay in a compressed file, for print,"
                        + " check, estimate and replay. When the file has half of its size, it becomes FILE.1, and a new one begins.",
        exitCodeList = {
            Commands.EXIT_0,
            "1:the sidecar or relay cannot be reached, refuses the request, or has ended; or the file cannot be written",
            Commands.EXIT_2
        })
@Examples("""
        rafthttp trace record --node http://127.0.0.1:2381 trace.gz
        """)
public final class RecordCommand implements Callable<Integer> {
    private static final String MAX_BYTES = "--max-bytes";
    private static final long DEFAULT_BYTES = 1L << 30;

    private final ValidationErrors errors;
    private final CountDownLatch stop;

    @Mixin
    private LogOptions log;

    @Mixin
    private TapSource source;

    @Option(
            names = MAX_BYTES,
            paramLabel = "SIZE",
            description = "how large FILE and FILE.1 may be together (default 1GiB)")
    private @Nullable String maxBytes;

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "the file to write; FILE and FILE.1 of an earlier trace are replaced")
    private @Nullable String file;

    /**
     * @param errors the errors found so far
     * @param stop ends the command when it reaches 0
     */
    public RecordCommand(ValidationErrors errors, CountDownLatch stop) {
        this.errors = errors;
        this.stop = stop;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.check(errors).apply(new LogNames());
        if (file == null) {
            errors.missing("FILE", "a file to write");
        }
        Optional<Path> path = Values.path("FILE", file, "a file to write", errors);
        long most = maxBytes == null ? DEFAULT_BYTES : LimitOptions.size(MAX_BYTES, maxBytes, DEFAULT_BYTES, errors);
        try (TapClient client = source.connect(true, errors)) {
            client.read(stop, messages -> {
                // The file begins when the first message can come, so that others can wait for it.
                try (TraceWriter trace = new TraceWriter(path.orElseThrow(), most)) {
                    TapClient.copy(messages, trace);
                }
            });
            return 0;
        }
    }
}
