package dev.rafthttp.cli.tap;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Converters;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.OptionException;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.raftpb.MessageType;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code rafthttp tap}: prints the messages that pass through a sidecar or relay. */
@Command(
        name = "tap",
        description = "Print the messages that pass through a running sidecar or relay. Each line shows the time,"
                + " sender, recipient, type, term, index, entries, bytes and commit index.",
        exitCodeList = {
            Commands.EXIT_0,
            "1:The sidecar or relay is unreachable, rejected the request, or exited",
            Commands.EXIT_2
        })
@Examples("""
        rafthttp tap --node http://127.0.0.1:2381
        rafthttp tap --type MsgVote --json
        rafthttp tap --output trace.jsonl
        """)
public final class TapCommand implements Callable<Integer> {
    /** How often to look for names that the node has stated since the tap started. */
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final String FROM = "--from";
    private static final String TO = "--to";
    private static final String GROUP = "--group";

    private final PrintStream out;
    private final CountDownLatch stop;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Mixin
    private final TapSource source = new TapSource();

    @Option(names = FROM, paramLabel = "MEMBER", description = "Show only messages from this member (name or ID).")
    private @Nullable String from;

    @Option(names = TO, paramLabel = "MEMBER", description = "Show only messages to this member (name or ID).")
    private @Nullable String to;

    @Option(names = GROUP, paramLabel = "ID", description = "Show only messages in this Raft group (decimal ID).")
    private @Nullable String group;

    @Option(names = "--type", paramLabel = "TYPE", description = "Show only messages of this type, such as MsgApp.")
    private @Nullable MessageType type;

    @Option(names = "--json", fallbackValue = "true", description = "Print complete messages as JSON, one per line.")
    private boolean json;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description = "Write a JSON trace for the check command to this file, overwriting it if it exists.")
    private @Nullable Path output;

    /** @param stop counted down to stop the command */
    public TapCommand(PrintStream out, CountDownLatch stop) {
        this.out = out;
        this.stop = stop;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.apply();
        if (group != null) {
            OptionException.convert(
                    GROUP,
                    group,
                    text -> Converters.parse(text, RoutedMessage::parseGroup, "a decimal number below 2^64"));
        }
        try (TapClient client = source.connect(json || output != null)) {
            ReportedNames names = ReportedNames.of(client.status());
            client.filter("from", id(FROM, from, names));
            client.filter("to", id(TO, to, names));
            client.filter("group", group);
            client.filter("type", type == null ? null : type.name());
            Path file = output;
            client.read(stop, file == null ? lines -> print(lines, names, client) : lines -> record(lines, file));
            return 0;
        }
    }

    /** Resolves a member name or ID. A name such as {@code a} is also a valid ID, and may therefore be ambiguous. */
    private static @Nullable String id(String option, @Nullable String member, ReportedNames names) {
        if (member == null) {
            return null;
        }
        List<String> matches = names.matching(member);
        if (matches.size() > 1) {
            throw OptionException.because(
                    option, member, "it is ambiguous, because it matches members " + String.join(" and ", matches));
        }
        String expected = "one of " + String.join(", ", names.byId().values()) + ", or a hexadecimal ID";
        return matches.isEmpty()
                ? OptionException.convert(option, member, text -> Converters.parse(text, MemberId::parse, expected))
                        .toString()
                : matches.get(0);
    }

    /**
     * Writes the trace to a file. The file is created only after the tap has attached, so a script can wait for the
     * file to appear to know that recording has started.
     */
    private static void record(InputStream lines, Path file) throws IOException {
        try (OutputStream trace = open(file)) {
            lines.transferTo(trace);
        }
    }

    private static OutputStream open(Path file) {
        try {
            return SafeFiles.newPrivateOutputStream(file);
        } catch (IOException e) {
            throw new CannotRunException("cannot write the trace as a private file: " + Failures.brief(e), e);
        }
    }

    private void print(InputStream lines, ReportedNames initial, TapClient client)
            throws IOException, InterruptedException {
        ReportedNames names = initial;
        long refreshed = System.nanoTime();
        BufferedReader reader = new BufferedReader(new InputStreamReader(lines, StandardCharsets.UTF_8));
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
            if (line.isBlank()) {
                // A keep-alive.
                continue;
            }
            if (!json && System.nanoTime() - refreshed > REFRESH_NANOS && !names.namesAll(line)) {
                names = refresh(names, client);
                refreshed = System.nanoTime();
            }
            out.writeBytes(
                    ((json ? line.stripLeading() : names.replaceIds(line)) + "\n").getBytes(StandardCharsets.UTF_8));
            if (out.checkError()) {
                // Standard output was closed, for example by "| head".
                stop.countDown();
                return;
            }
        }
    }

    private static ReportedNames refresh(ReportedNames known, TapClient client) throws InterruptedException {
        try {
            return ReportedNames.of(client.status());
        } catch (CannotRunException e) {
            // The server or this command is stopping. Print the remaining lines; the end of the stream reports it.
            return known;
        }
    }
}
