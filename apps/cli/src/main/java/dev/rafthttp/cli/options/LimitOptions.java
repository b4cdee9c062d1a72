package dev.rafthttp.cli.options;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.admin.config.ValidationErrors;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that limit what messages and senders may use. A limit of memory that is not given is a share of the heap.
 */
public class LimitOptions {
    public static final String MAX_MESSAGE_BYTES = "--max-message-bytes";
    public static final String MAX_POST_BYTES = "--max-post-bytes";
    public static final String MAX_QUEUE_BYTES = "--max-queue-bytes";
    public static final String MAX_RECEIVE_BYTES = "--max-receive-bytes";

    static final String MAX_CONNECTIONS = "--max-connections";
    static final String MAX_MEMBER_CONNECTIONS = "--max-member-connections";
    static final String REQUEST_HEADER_TIMEOUT = "--request-header-timeout";
    static final String MIN_BODY_RATE = "--min-body-rate";
    static final String MAX_REQUEST_RATE = "--max-request-rate";

    static final String SLOW_DELAY = "--slow-delay";

    static final String MAX_NODE_CONNECTIONS = "--max-node-connections";
    static final String MAX_NODE_READERS = "--max-node-readers";
    static final String MAX_PEERS = "--max-peers";

    static final String SNAPSHOT_RATE = "--snapshot-rate";

    private static final int MOST_CONNECTIONS = 1 << 20;
    private static final int MOST_BODY_RATE = 1 << 30;
    private static final int MOST_REQUEST_RATE = 1_000_000;

    private static final Pattern SIZE = Pattern.compile("(\\d{1,18})(KiB|MiB|GiB|)");

    private static final Map<String, Long> UNITS = Map.of("", 1L, "KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30);

    private static final long MIN = 1 << 10;
    private static final long MAX_MESSAGE = 1 << 30;

    @Option(
            names = MAX_MESSAGE_BYTES,
            paramLabel = "SIZE",
            description = "the largest message on a stream, in bytes or with a unit, KiB, MiB or GiB"
                    + " (default: an eighth of the heap, at most 512MiB)")
    public @Nullable String message;

    @Option(
            names = MAX_POST_BYTES,
            paramLabel = "SIZE",
            description = "the largest message in a post (default: a sixteenth of the heap, at most 64MiB)")
    public @Nullable String post;

    @Option(
            names = MAX_QUEUE_BYTES,
            paramLabel = "SIZE",
            description = "the most that may wait in one queue (default: a sixteenth of the heap, at most 64MiB)")
    public @Nullable String queue;

    @Option(
            names = MAX_RECEIVE_BYTES,
            paramLabel = "SIZE",
            description =
                    "the most that all messages being received from peers may take together (default: a quarter of the"
                            + " heap)")
    public @Nullable String receive;

    @Option(
            names = MAX_CONNECTIONS,
            paramLabel = "NUMBER",
            description =
                    "the most connections of peers and unauthenticated clients to one member; unauthenticated clients may have a quarter"
                            + " (default 4096, or half of the files that the process may open)")
    public @Nullable String connections;

    @Option(
            names = MAX_MEMBER_CONNECTIONS,
            paramLabel = "NUMBER",
            description = "the most connections of one peer, for its streams and posts (default 80)")
    public @Nullable String memberConnections;

    @Option(
            names = REQUEST_HEADER_TIMEOUT,
            paramLabel = "TIME",
            description = "how long the headers of a peer's request may take (default 10s)")
    public @Nullable String headerTimeout;

    @Option(
            names = MIN_BODY_RATE,
            paramLabel = "BYTES",
            description = "the fewest bytes per second of a posted body, on average after 10 s; 0 for no minimum"
                    + " (default 1024)")
    public @Nullable String bodyRate;

    @Option(
            names = SLOW_DELAY,
            paramLabel = "TIME",
            description = "a peer is slow if messages to it take so much longer than usual (default 40ms)")
    public @Nullable String slowDelay;

    @Option(
            names = MAX_REQUEST_RATE,
            paramLabel = "N",
            description =
                    "the most requests per second that no member would send, from one address; further ones wait. 0: no limit (default 100)")
    public @Nullable String requestRate;

    @Option(
            names = MAX_NODE_CONNECTIONS,
            paramLabel = "NUMBER",
            description = "the most connections to the HTTP API that may be in use at the same time (default 1024, or"
                    + " an eighth of the files that the process may open)")
    public @Nullable String nodeConnections;

    @Option(
            names = MAX_NODE_READERS,
            paramLabel = "NUMBER",
            description = "the most readers of the tap, and the most readers of events (default 8)")
    public @Nullable String nodeReaders;

    @Option(
            names = MAX_PEERS,
            paramLabel = "NUMBER",
            description = "the most peers or members that the HTTP API accepts (default 256)")
    public @Nullable String peers;

    @Option(
            names = SNAPSHOT_RATE,
            paramLabel = "SIZE",
            description = "the most bytes per second of all snapshots that are sent, from 32KiB; PUT /v1/snapshot-rate"
                    + " changes it (default 0, no limit)")
    public @Nullable String snapshotRate;

    /** Reads the limits; wrong ones are added to the errors. */
    public Limits check(ValidationErrors errors) {
        return withAccess(check(Runtime.getRuntime().maxMemory(), errors), errors);
    }

    /**
     * Reads a size in bytes, or with a unit.
     *
     * @param otherwise if the option is not given, or is invalid
     */
    public static long size(String option, @Nullable String text, long otherwise, ValidationErrors errors) {
        return size(option, text, otherwise, Long.MAX_VALUE, errors);
    }

    /** @param heapBytes the most that the heap may grow to */
    HeapLimits check(long heapBytes, ValidationErrors errors) {
        HeapLimits defaults = HeapLimits.of(heapBytes);
        long mostMessage = Math.min(MAX_MESSAGE, heapBytes);
        HeapLimits limits = new HeapLimits(
                (int) size(MAX_MESSAGE_BYTES, message, defaults.messageBytes(), mostMessage, errors),
                (int) size(MAX_POST_BYTES, post, defaults.postBytes(), mostMessage, errors),
                (int) size(MAX_QUEUE_BYTES, queue, defaults.queueBytes(), mostMessage, errors),
                size(MAX_RECEIVE_BYTES, receive, defaults.receiveBytes(), heapBytes, errors));
        checkShare(MAX_MESSAGE_BYTES, limits.messageBytes(), 2, limits.receiveBytes(), errors);
        checkShare(MAX_POST_BYTES, limits.postBytes(), 4, limits.receiveBytes(), errors);
        return limits;
    }

    /**
     * Checks that the largest message fits into what one peer may use, which is half of the limit for receiving. A
     * larger message would be refused each time. A post needs its size twice.
     */
    private static void checkShare(String option, long bytes, int times, long receiveBytes, ValidationErrors errors) {
        if (bytes * times > receiveBytes) {
            errors.add(
                    option,
                    Long.toString(bytes),
                    "at most " + receiveBytes / times + " bytes, a "
                            + (times == 2 ? "half" : "quarter") + " of " + MAX_RECEIVE_BYTES + ", which is "
                            + receiveBytes);
        }
    }

    private static long size(String option, @Nullable String text, long otherwise, long most, ValidationErrors errors) {
        if (text == null) {
            return otherwise;
        }
        long bytes = bytes(text);
        if (bytes >= MIN && bytes <= most) {
            return bytes;
        }
        errors.add(
                option,
                text,
                "bytes, or a number with a unit, KiB, MiB or GiB, from " + MIN + " to " + most + " bytes"
                        + (most < MAX_MESSAGE ? ", which the heap has" : ""));
        return otherwise;
    }

    private Limits withAccess(HeapLimits heap, ValidationErrors errors) {
        Limits usual = Limits.OF_JVM;
        return new Limits(
                heap,
                access(errors),
                Values.duration(SLOW_DELAY, slowDelay, errors).orElse(usual.slowDelay()),
                Values.number(
                        MAX_NODE_CONNECTIONS, nodeConnections, 8, MOST_CONNECTIONS, usual.apiConnections(), errors),
                Values.number(MAX_NODE_READERS, nodeReaders, 1, MOST_CONNECTIONS, usual.apiReaders(), errors),
                Values.number(MAX_PEERS, peers, 1, MOST_CONNECTIONS, usual.peers(), errors),
                usual.snapshotBytes(),
                snapshotRate(errors),
                usual.timeouts(),
                usual.encoding());
    }

    private long snapshotRate(ValidationErrors errors) {
        long rate = snapshotRate == null ? 0 : bytes(snapshotRate);
        if (rate == 0 || rate >= RaftTransport.MIN_SNAPSHOT_RATE) {
            return rate;
        }
        errors.add(
                SNAPSHOT_RATE,
                String.valueOf(snapshotRate),
                "bytes per second, or a number with a unit, KiB, MiB or GiB, at least "
                        + RaftTransport.MIN_SNAPSHOT_RATE + " bytes, or 0 for no limit");
        return 0;
    }

    /** Returns -1 if the text is no size. */
    private static long bytes(String text) {
        Matcher matcher = SIZE.matcher(text.strip());
        if (!matcher.matches()) {
            return -1;
        }
        long number = Long.parseLong(matcher.group(1));
        long unit = Objects.requireNonNull(UNITS.get(matcher.group(2)));
        return number <= Long.MAX_VALUE / unit ? number * unit : -1;
    }

    private AccessLimits access(ValidationErrors errors) {
        AccessLimits usual = AccessLimits.OF_JVM;
        Duration headerTimeout = Values.duration(REQUEST_HEADER_TIMEOUT, this.headerTimeout, errors)
                .orElse(usual.headerTimeout());
        return new AccessLimits(
                Values.number(
                        MAX_CONNECTIONS,
                        connections,
                        AccessLimits.LEAST_CONNECTIONS,
                        MOST_CONNECTIONS,
                        usual.connections(),
                        errors),
                Values.number(
                        MAX_MEMBER_CONNECTIONS,
                        memberConnections,
                        AccessLimits.LEAST_PER_MEMBER,
                        MOST_CONNECTIONS,
                        usual.connectionsPerMember(),
                        errors),
                headerTimeout,
                Values.number(MIN_BODY_RATE, bodyRate, 0, MOST_BODY_RATE, usual.bodyBytesPerSecond(), errors),
                Values.number(MAX_REQUEST_RATE, requestRate, 0, MOST_REQUEST_RATE, usual.requestsPerSecond(), errors));
    }
}
