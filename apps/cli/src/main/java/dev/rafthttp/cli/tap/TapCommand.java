package dev.rafthttp.cli.tap;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.raftpb.MessageType;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code rafthttp tap}: shows the messages that pass through a sidecar or relay. */
@Command(
        name = "tap",
        description = "Shows the messages that pass through a running sidecar or relay, one per line:"
                + " time, from and to, type, term, index, entries, bytes, commit.",
        exitCodeList = {
            Commands.EXIT_0,
            "1:the sidecar or relay cannot be reached, refuses the request, or has ended",
            Commands.EXIT_2
        })
@Examples("""
        rafthttp tap --node http://127.0.0.1:2381
        rafthttp tap --type MsgVote --json
        """)
public final class TapCommand implements Callable<Integer> {
    private static final String FROM = "--from";
    private static final String TO = "--to";
    private static final String TYPE = "--type";

    private final ValidationErrors errors;
    private final PrintStream out;
    private final CountDownLatch stop;

    @Mixin
    private LogOptions log;

    @Mixin
    private TapSource source;

    @Option(names = FROM, paramLabel = "HEX", description = "only messages from this member")
    private @Nullable String from;

    @Option(names = TO, paramLabel = "HEX", description = "only messages to this member")
    private @Nullable String to;

    @Option(names = TYPE, paramLabel = "TYPE", description = "only messages of this type, such as MsgApp")
    private @Nullable String type;

    @Option(names = "--json", description = "print one JSON object per line, with the whole message")
    private boolean json;

    /**
     * @param errors the errors in the options that were found so far
     * @param stop ends the command when it reaches 0
     */
    public TapCommand(ValidationErrors errors, PrintStream out, CountDownLatch stop) {
        this.errors = errors;
        this.out = out;
        this.stop = stop;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.check(errors).apply(new LogNames());
        Values.memberId(FROM, from, errors);
        Values.memberId(TO, to, errors);
        Values.parse(TYPE, type, MessageType::valueOf, "a message type of raftpb, such as MsgApp", errors);
        try (TapClient client = source.connect(json, errors)) {
            client.filter("from", from);
            client.filter("to", to);
            client.filter("type", type);
            client.read(stop, lines -> TapClient.copy(lines, out));
            return 0;
        }
    }
}
