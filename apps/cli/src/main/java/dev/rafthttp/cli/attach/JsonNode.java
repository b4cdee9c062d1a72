package dev.rafthttp.cli.attach;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.util.JsonFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Terminal;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.ProtoJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.json.StrictJson;
import dev.rafthttp.cli.check.BoundedLines;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.session.Outgoing;
import dev.rafthttp.sidecarclient.internal.Connection;
import dev.rafthttp.sidecarclient.internal.Endpoint;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A node that translates between JSON lines and the frames of one session. It has no queues: slow output pauses the
 * session, and a slow sidecar pauses the input. It does not reconnect.
 *
 * <p>The frame reader, the input reader, the pings and each snapshot fetch have a daemon thread. The caller of {@link
 * #run} only watches for the end.
 */
final class JsonNode {
    private static final JsonFormat.Printer PRINTER = JsonFormat.printer().omittingInsignificantWhitespace();
    private static final Duration PING_INTERVAL = Duration.ofSeconds(1);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(4);
    private static final long POLL_MILLIS = 50;
    private static final String EXPECTED_INPUT = "expected one JSON message per line";

    /** Longer than a client's, because a new JVM loads its TLS classes meanwhile. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);

    /**
     * Messages are not acknowledged, so the node waits this long for reports about the last ones, and then for a ping.
     * The sidecar writes waiting reports before a ping.
     */
    private static final Duration LINGER = Duration.ofMillis(500);

    private final Endpoint endpoint;
    private final Hello hello;
    private final PrintStream out;
    private final PrintStream err;
    private final BlockingQueue<String> membershipErrors = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "attach");
        thread.setDaemon(true);
        return thread;
    });

    /** When the current wait for the sidecar times out. Empty while a frame is being printed. */
    private volatile OptionalLong readDeadline = after(CONNECT_TIMEOUT);

    /** The input lines by recipient. A loss report names only the recipient, and can cover several messages. */
    private final Map<Long, String> sentLines = new ConcurrentHashMap<>();

    private volatile long maxMessageBytes;
    private volatile boolean exitsOnPing;
    private volatile boolean hasRejectedInput;

    @FunctionalInterface
    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    JsonNode(Endpoint endpoint, Hello hello, PrintStream out, PrintStream err) {
        this.endpoint = endpoint;
        this.hello = hello;
        this.out = out;
        this.err = err;
    }

    /**
     * Runs the session until the input ends, the output is closed, or {@code stop} is counted down. Call only once.
     *
     * @param keepOpen whether to continue after the end of the input
     * @return false if an input line was invalid or rejected
     * @throws IOException if the session fails or the sidecar ends it
     */
    boolean run(InputStream in, boolean keepOpen, CountDownLatch stop) throws IOException, InterruptedException {
        try {
            start(() -> receive(in, keepOpen));
            while (!done.isDone()) {
                OptionalLong deadline = readDeadline;
                if (deadline.isPresent() && System.nanoTime() - deadline.getAsLong() > 0) {
                    throw new IOException("the sidecar is not responding");
                }
                if (stop.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    done.complete(null);
                }
            }
            done.get();
            return !hasRejectedInput;
        } catch (ExecutionException e) {
            throw new IOException(describe(Failures.cause(e)), e);
        } finally {
            // An interrupt closes the channel on which a thread is blocked.
            threads.shutdownNow();
        }
    }

    private static String describe(Throwable failure) {
        return failure instanceof IOException && failure.getMessage() != null
                ? failure.getMessage()
                : Failures.brief(failure);
    }

    private static OptionalLong after(Duration timeout) {
        return OptionalLong.of(System.nanoTime() + timeout.toNanos());
    }

    /** Runs a task whose failure ends the session. */
    private void start(Task task) {
        threads.execute(() -> {
            try {
                task.run();
            } catch (IOException | InterruptedException | RuntimeException e) {
                done.completeExceptionally(e);
            }
        });
    }

    private void receive(InputStream in, boolean keepOpen) throws IOException {
        try (Connection connection = Connection.forSession(endpoint, JsonNode::failure)) {
            connection.open();
            connection.writeAndFlush(FromNode.newBuilder().setHello(hello));
            start(() -> ping(connection));
            ToNode frame = connection.read();
            InlineSnapshots snapshots = new InlineSnapshots(endpoint, frame.getWelcome());
            while (true) {
                readDeadline = OptionalLong.empty();
                onFrame(frame, snapshots);
                if (frame.hasWelcome()) {
                    connection.allowMessages(frame.getWelcome());
                    maxMessageBytes = Connection.maxMessageBytes(frame.getWelcome());
                    start(() -> sendAll(in, connection, snapshots, keepOpen));
                }
                readDeadline = after(READ_TIMEOUT);
                frame = connection.read();
            }
        }
    }

    private void ping(Connection connection) throws InterruptedException {
        do {
            Thread.sleep(PING_INTERVAL.toMillis());
        } while (write(connection, FromNode.newBuilder().setPing(Ping.getDefaultInstance())));
    }

    /** Returns false if the connection has failed. The frame reader reports that, after any goodbye. */
    private static boolean write(Connection connection, FromNode.Builder frame) {
        try {
            synchronized (connection) {
                connection.writeAndFlush(frame);
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void onFrame(ToNode frame, InlineSnapshots snapshots) throws IOException {
        switch (frame.getFrameCase()) {
            case MESSAGE ->
                print(
                        "message",
                        frame.getMessage(),
                        Message.parseFrom(frame.getMessage().getRaftpb()));
            case SNAPSHOT_OFFER -> start(() -> fetch(frame.getSnapshotOffer(), snapshots));
            case MEMBERSHIP_RESULT ->
                membershipErrors.add(frame.getMembershipResult().getError());
            case WELCOME, DRAINING -> print(PRINTER.print(frame));
            case LOSS -> {
                print(PRINTER.print(frame));
                if (!frame.getLoss().getDetail().isEmpty()) {
                    reject(sentLines.getOrDefault(frame.getLoss().getMember(), "") + "message dropped: "
                            + frame.getLoss().getDetail());
                }
            }
            case GOODBYE -> {
                print(PRINTER.print(frame));
                throw failure(frame.getGoodbye());
            }
            case PING -> {
                if (exitsOnPing) {
                    done.complete(null);
                }
            }
            default -> {}
        }
    }

    static IOException failure(Goodbye goodbye) {
        return new IOException(goodbye.getDetail());
    }

    private void fetch(SnapshotOffer offer, InlineSnapshots snapshots) {
        try {
            snapshots.fetch(offer, message -> print("snapshot", offer.getMessage(), message));
        } catch (IOException e) {
            warn("cannot receive a snapshot from member "
                    + Long.toHexString(offer.getMessage().getMember()) + ": " + describe(e));
        }
    }

    private void sendAll(InputStream in, Connection connection, InlineSnapshots snapshots, boolean keepOpen)
            throws InterruptedException {
        // ISO 8859-1 preserves the bytes, so that the JSON parser can reject invalid UTF-8.
        BufferedReader lines =
                new BufferedReader(new InputStreamReader(new BoundedLines(in), StandardCharsets.ISO_8859_1));
        long number = 0;
        for (String line = nextLine(lines); line != null; line = nextLine(lines)) {
            number++;
            try {
                if (!line.isBlank() && !send(number, line, connection, snapshots)) {
                    return;
                }
            } catch (IllegalArgumentException e) {
                reject("line " + number + ": " + e.getMessage());
            }
        }
        Thread.sleep(LINGER.toMillis());
        exitsOnPing = !keepOpen;
    }

    /** Returns null at the end of the input. An oversized line also ends the input, because it may be endless. */
    private @Nullable String nextLine(BufferedReader lines) {
        try {
            return lines.readLine();
        } catch (IOException e) {
            reject("stopped reading the input: " + describe(e) + "; " + EXPECTED_INPUT);
            return null;
        }
    }

    private static JsonObject parse(String line) {
        try {
            if (StrictJson.parse(StandardCharsets.ISO_8859_1.encode(line)) instanceof JsonObject json) {
                return json;
            }
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(e.getMessage() + "; " + EXPECTED_INPUT, e);
        }
        throw new IllegalArgumentException(EXPECTED_INPUT);
    }

    /** Sends one line, and waits for its result if it has one. Returns false if the connection has failed. */
    private boolean send(long number, String line, Connection connection, InlineSnapshots snapshots)
            throws InterruptedException {
        JsonObject json = parse(line);
        FromNode.Builder frame = FromNode.newBuilder();
        if (json.has("membership")) {
            if (json.size() > 1 || json.get("membership").isJsonNull()) {
                throw new IllegalArgumentException("invalid membership: expected {\"membership\":{...}} alone");
            }
            ProtoJson.merge(json, frame);
            if (!write(connection, frame)) {
                return false;
            }
            printResult(number, membershipErrors.take());
            return true;
        }
        RoutedMessage routed = MessageJson.parseSent(json, new MemberId(hello.getMember()));
        validate(routed);
        if (routed.message().getType() == MessageType.MsgSnap) {
            try {
                snapshots.send(routed);
                printResult(number, "");
            } catch (IOException e) {
                printResult(number, describe(e));
            }
            return true;
        }
        sentLines.compute(routed.to(), (to, earlier) -> "line " + number + (earlier == null ? ": " : " or earlier: "));
        frame.getMessageBuilder()
                .setMember(routed.to())
                .setGroup(routed.group())
                .setRaftpb(routed.message().toByteString());
        return write(connection, frame);
    }

    /** Rejects a message while its line is known. The sidecar does not check for missing content, but Raft needs it. */
    private void validate(RoutedMessage routed) {
        Message message = routed.message();
        MessageType type = message.getType();
        if (!message.hasType()) {
            throw new IllegalArgumentException("missing field type: specify a message type, such as MsgHeartbeat");
        }
        if (type == MessageType.MsgSnap && message.getSnapshot().getSerializedSize() == 0) {
            throw new IllegalArgumentException("missing field snapshot: a MsgSnap needs metadata or data");
        }
        // A node with its own format uses the context instead of entries.
        if ((type == MessageType.MsgProp || type == MessageType.MsgReadIndex)
                && message.getEntriesCount() == 0
                && !message.hasContext()) {
            throw new IllegalArgumentException("missing field entries: a " + type + " needs at least one entry");
        }
        if (type != MessageType.MsgSnap && message.getSerializedSize() > maxMessageBytes) {
            throw new IllegalArgumentException("message of " + message.getSerializedSize()
                    + " bytes exceeds the sidecar's --max-message-bytes of " + maxMessageBytes);
        }
        Outgoing.rejection(new MemberId(hello.getMember()), routed).ifPresent(error -> {
            throw new IllegalArgumentException(error);
        });
    }

    private void printResult(long line, String error) {
        print("{\"result\":{\"line\":" + line + (error.isEmpty() ? "" : ",\"error\":" + new JsonPrimitive(error))
                + "}}");
        if (!error.isEmpty()) {
            reject("line " + line + ": " + error);
        }
    }

    private void print(String key, RaftMessage route, Message message) {
        Envelope envelope = new Envelope(new MemberId(route.getMember()), route.getGroup(), message);
        print("{\"" + key + "\":" + MessageJson.print(envelope) + "}");
    }

    private void print(String line) {
        out.writeBytes((line + "\n").getBytes(StandardCharsets.UTF_8));
        if (out.checkError()) {
            // Standard output was closed, for example by "| head".
            done.complete(null);
        }
    }

    private void reject(String error) {
        hasRejectedInput = true;
        warn(error);
    }

    private void warn(String error) {
        err.println("rafthttp attach: " + Terminal.oneLine(error));
    }
}
