package dev.rafthttp.cli.tap;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.raftpb.MessageType;
import java.io.BufferedReader;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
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
        rafthttp tap --output trace.jsonl
        """)
public final class TapCommand implements Callable<Integer> {
    private static final String FROM = "--from";
    private static final String TO = "--to";
    private static final String GROUP = "--group";
    private static final String TYPE = "--type";

    private final ValidationErrors errors;
    private final PrintStream out;
    private final CountDownLatch stop;

    @Mixin
    private LogOptions log;

    @Mixin
    private TapSource source;

    @Option(names = FROM, paramLabel = "MEMBER", description = "only messages from this member: its name, or its ID")
    private @Nullable String from;

    @Option(names = TO, paramLabel = "MEMBER", description = "only messages to this member")
    private @Nullable String to;

    @Option(names = GROUP, paramLabel = "ID", description = "only messages of this Raft group, in decimal")
    private @Nullable String group;

    @Option(names = TYPE, paramLabel = "TYPE", description = "only messages of this type, such as MsgApp")
    private @Nullable String type;

    @Option(names = "--json", description = "print one JSON object per line, with the whole message")
    private boolean json;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description = "Write the JSON lines to this file, for the check command. Replaces an existing file")
    private @Nullable File output;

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
        Values.parse(GROUP, group, Routed::parseGroup, "a decimal number below 2^64", errors);
        Values.parse(TYPE, type, MessageType::valueOf, "a message type of raftpb, such as MsgApp", errors);
        try (TapClient client = source.connect(json || output != null, errors)) {
            MemberNames names = MemberNames.of(client.status());
            client.filter("from", id(FROM, from, names));
            client.filter("to", id(TO, to, names));
            errors.throwIfAny();
            client.filter("group", group);
            client.filter("type", type);
            File file = output;
            client.read(stop, file == null ? lines -> print(lines, names) : lines -> record(lines, file));
            return 0;
        }
    }

    /** A name wins, because names such as {@code a} are also IDs. */
    private @Nullable String id(String option, @Nullable String member, MemberNames names) {
        if (member == null) {
            return null;
        }
        String expected = "one of " + String.join(", ", names.byId().values()) + ", or a hexadecimal ID";
        return names.idOf(member)
                .or(() -> Values.parse(option, member, MemberId::parse, expected, errors)
                        .map(MemberId::toString))
                .orElse(null);
    }

    /** Creates the file once the tap is attached, so that a script can wait for it. */
    private static void record(InputStream lines, File file) throws IOException {
        try (OutputStream trace = new FileOutputStream(file)) {
            lines.transferTo(trace);
        }
    }

    private void print(InputStream lines, MemberNames names) throws IOException {
        BufferedReader reader = new BufferedReader(new InputStreamReader(lines, StandardCharsets.UTF_8));
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
            out.writeBytes(((json ? line : names.inLine(line)) + "\n").getBytes(StandardCharsets.UTF_8));
            if (out.checkError()) {
                // Nobody reads any more, as after "| head".
                stop.countDown();
                return;
            }
        }
    }
}
