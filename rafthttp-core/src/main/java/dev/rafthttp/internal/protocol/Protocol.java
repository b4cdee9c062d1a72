package dev.rafthttp.internal.protocol;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;

/** Paths, headers and tokens of the wire protocol. See {@link RejectionReason} for error statuses and bodies. */
public final class Protocol {
    // WIRE: etcd members or their tests compare these values byte for byte.

    /** Accepts one message per {@code POST}. */
    public static final String PIPELINE_PATH = "/raft";
    /** Accepts a {@code POST} with a snapshot message followed by its data. */
    public static final String SNAPSHOT_PATH = "/raft/snapshot";
    /**
     * Extension: a {@code POST} to this path starts or resumes a resumable upload. Later requests for the upload use
     * this path followed by a slash and the upload ID.
     */
    public static final String UPLOADS_PATH = SNAPSHOT_PATH + "/uploads";

    /** Health probe endpoint. */
    public static final String PROBING_PATH = "/raft/probing";
    /** Reports the member and cluster versions. etcd's leader polls it on every member. */
    public static final String VERSION_PATH = "/version";
    /** Lists the members. Requested by joining etcd members. */
    public static final String MEMBERS_PATH = "/members";
    /** Reports whether a cluster downgrade is in progress. Requested by joining etcd members. */
    public static final String DOWNGRADE_ENABLED_PATH = "/downgrade/enabled";
    /** Common prefix of the stream paths. */
    public static final String STREAM_PATH = "/raft/stream";
    /** Push dialect: the writer sends msgappv2 frames in the body. */
    public static final String PUSH_MSGAPP_PATH = STREAM_PATH + "/msgappv2";
    /** Push dialect: the writer sends message frames in the body. */
    public static final String PUSH_MESSAGE_PATH = STREAM_PATH + "/message";

    /** etcd's dialect: streams msgappv2 frames to the reader, whose ID is appended to the path. */
    public static final String PULL_MSGAPP_PATH = STREAM_PATH + "/msgapp";
    /** etcd's dialect: streams message frames to the reader, whose ID is appended to the path. */
    public static final String PULL_MESSAGE_PATH = STREAM_PATH + "/message";

    /** Push dialect: prefix for batch posts, followed by {@code msgappv2} or {@code message}. */
    public static final String BATCH_PATH = STREAM_PATH + "/batch/";

    /** Maximum body size of a batch: half of the common 1 MB proxy limit. */
    public static final int MAX_BATCH_BYTES = 512 << 10;

    /** Batch request header: the stream ID, which consists of 1 to 64 letters, digits or hyphens. */
    public static final String STREAM_ID = "X-Rafthttp-Stream";

    /** Batch request header: the stream offset of the first byte, in decimal. */
    public static final String OFFSET = "X-Rafthttp-Offset";

    /** Batch request header: {@code first} opens the stream and {@code last} closes it. Neither request has a body. */
    public static final String POSITION = "X-Rafthttp-Position";

    /** Batch response header: the three {@link #FULL_ACKS} counters in decimal, separated by spaces. */
    public static final String ACK = "X-Rafthttp-Ack";

    /** The reader's message size limit in decimal, sent when a stream opens. */
    public static final String MAX_MESSAGE_BYTES = "X-Rafthttp-Max-Message-Bytes";

    /** The size of the reader's slot table in decimal, sent when a stream with {@link #GROUPS} opens. */
    public static final String GROUP_SLOTS = "X-Rafthttp-Group-Slots";

    /** Push stream response header: {@code true} if the request passed through an HTTP proxy. */
    public static final String PROXIED = "X-Rafthttp-Proxied";

    /** The value {@code no} disables response buffering in nginx. */
    public static final String ACCEL_BUFFERING = "X-Accel-Buffering";

    /** The sender's member ID. */
    public static final String SERVER_FROM = "X-Server-From";
    /** The sender's version, in requests and stream responses. */
    public static final String SERVER_VERSION = "X-Server-Version";
    /** The minimum cluster version that the sender supports. */
    public static final String MIN_CLUSTER_VERSION = "X-Min-Cluster-Version";
    /** The sender's cluster ID. */
    public static final String CLUSTER_ID = "X-Etcd-Cluster-ID";
    /** The sender's own URLs, comma-separated. */
    public static final String PEER_URLS = "X-PeerURLs";
    /**
     * The incarnation of the member that sends the request or response.
     *
     * <p>WIRE: an extension, which etcd neither sends nor reads.
     */
    public static final String INCARNATION = "X-Rafthttp-Incarnation";

    /** Request header of posts and batches: the only {@link #INCARNATION} that may accept the request. */
    public static final String TO_INCARNATION = "X-Rafthttp-To-Incarnation";

    /**
     * Request header: a decimal number that increases with each request from the same process. The receiver handles a
     * number at most once, and uses it to order the dials of a lane.
     */
    public static final String SEQUENCE = "X-Rafthttp-Sequence";

    /**
     * A comma-separated list of push dialect extensions. The request lists the offered extensions, and the response
     * lists the selected ones. Unknown tokens are ignored.
     *
     * <p>WIRE: etcd neither sends nor reads this header.
     */
    public static final String EXTENSIONS = "X-Rafthttp-Extensions";

    /**
     * An {@linkplain #EXTENSIONS extension}: each acknowledgement contains three cumulative u64 counters instead of
     * one: messages delivered, messages rejected and link heartbeats read.
     */
    public static final String FULL_ACKS = "full-acks";

    /** An {@linkplain #EXTENSIONS extension}: link heartbeats and acknowledgements back off on idle streams. */
    public static final String QUIET = "quiet";

    /** An {@linkplain #EXTENSIONS extension}: the stream waits for the current one to end instead of closing it. */
    public static final String STANDBY = "standby";

    /**
     * An {@linkplain #EXTENSIONS extension}: the stream also carries the messages of Raft groups. It needs {@link
     * #FULL_ACKS}.
     */
    public static final String GROUPS = "groups";

    /** An {@linkplain #EXTENSIONS extension}: the writer requests that frames be wrapped in checksummed blocks. */
    public static final String CRC32C = "crc32c";

    /** Like {@link #CRC32C}, but the reader decides whether to use checksums. */
    public static final String CRC32C_OPTIONAL = "crc32c-optional";

    /** The ID of the member to which a stream is addressed. */
    public static final String RAFT_TO = "X-Raft-To";

    /** Content type of {@code POST /raft}. */
    public static final String PROTOBUF = "application/protobuf";
    /** Content type of streams and of {@code POST /raft/snapshot}. */
    public static final String OCTETS = "application/octet-stream";

    private Protocol() {}

    /** Returns the path of a push stream. */
    public static String pushPath(StreamType type) {
        return type == StreamType.MSGAPP ? PUSH_MSGAPP_PATH : PUSH_MESSAGE_PATH;
    }

    /** Returns the path for the batches of a push stream. */
    public static String batchPath(StreamType type) {
        return BATCH_PATH + (type == StreamType.MSGAPP ? "msgappv2" : "message");
    }

    /** Returns the path at which {@code reader} requests a stream in etcd's dialect. */
    public static String pullPath(StreamType type, MemberId reader) {
        return switch (type) {
            case MSGAPP -> PULL_MSGAPP_PATH + "/" + reader;
            case MESSAGE -> PULL_MESSAGE_PATH + "/" + reader;
        };
    }

    /** Describes a stream that fails because its two members use different dialects, with the remedy. */
    public static String dialectMismatch(Dialect own) {
        Dialect other = own == Dialect.PUSH ? Dialect.ETCD : Dialect.PUSH;
        return RejectionReason.DIALECT_MISMATCH.text() + ": this member uses " + own.label() + " and its peer uses "
                + other.label() + "; set the same dialect on both (--peer-dialect, or peerDialect in Java)";
    }
}
