package dev.rafthttp.internal.protocol;

import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;

/** The names on the wire: paths and headers. {@link Refusal} has the statuses and bodies of errors. */
public final class Protocol {
    // WIRE: all of these are compared byte for byte by etcd members or their tests.

    /** A {@code POST} with one message. */
    public static final String PIPELINE_PATH = "/raft";
    /** A {@code POST} with a message and its data. */
    public static final String SNAPSHOT_PATH = "/raft/snapshot";
    /** Ours: a {@code POST} offers a snapshot for a resumable upload. With a slash and an ID, the upload itself. */
    public static final String UPLOADS_PATH = SNAPSHOT_PATH + "/uploads";

    /** A probe. */
    public static final String PROBING_PATH = "/raft/probing";
    /** The versions of a member and of its cluster. etcd's leader asks every member for them. */
    public static final String VERSION_PATH = "/version";
    /** The list of members. An etcd member that joins asks for it. */
    public static final String MEMBERS_PATH = "/members";
    /** Whether the cluster is being changed to an older version of etcd. An etcd member that joins asks for it. */
    public static final String DOWNGRADE_ENABLED_PATH = "/downgrade/enabled";
    /** The beginning of all paths of streams. */
    public static final String STREAM_PATH = "/raft/stream";
    /** Push dialect: the writer sends msgappv2 frames in the body. */
    public static final String PUSH_MSGAPP_PATH = STREAM_PATH + "/msgappv2";
    /** Push dialect: the writer sends message frames in the body. */
    public static final String PUSH_MESSAGE_PATH = STREAM_PATH + "/message";

    /** etcd's dialect: followed by the ID of the reader, which asks for its messages as msgappv2 frames. */
    public static final String PULL_MSGAPP_PATH = STREAM_PATH + "/msgapp";
    /** etcd's dialect: the same for message frames. */
    public static final String PULL_MESSAGE_PATH = STREAM_PATH + "/message";

    /** Push dialect: followed by {@code msgappv2} or {@code message}, a finite post with the next bytes of such a stream. */
    public static final String BATCH_PATH = STREAM_PATH + "/batch/";

    /** Push dialect: a stream whose few bytes come back, which shows whether streams pass what is between the members. */
    public static final String ECHO_PATH = STREAM_PATH + "/echo";

    /** The largest body of a batch. Half of the 1 MB to which proxies commonly limit bodies. */
    public static final int MAX_BATCH_BYTES = 512 << 10;

    /** The most bytes that an echo returns. */
    public static final int MAX_ECHO_BYTES = 16;

    /** In the request that opens a push stream: a decimal number, higher for each dial of the same {@link #INSTANCE}. */
    public static final String DIAL = "X-Rafthttp-Dial";

    /** In a batch: names the stream that it belongs to, with 1 to 64 letters, digits and hyphens. */
    public static final String STREAM_ID = "X-Rafthttp-Stream";

    /** In a batch: how many bytes of the stream came before it, in decimal. */
    public static final String OFFSET = "X-Rafthttp-Offset";

    /** In a batch: {@code first} if it opens the stream, {@code last} if it ends it. Neither has a body. */
    public static final String POSITION = "X-Rafthttp-Position";

    /** In the response to a batch: the three numbers of {@link #FULL_ACKS}, in decimal, separated by blanks. */
    public static final String ACK = "X-Rafthttp-Ack";

    /** From the reader of a stream, when it opens: the largest message that it accepts, in decimal. */
    public static final String MAX_MESSAGE_BYTES = "X-Rafthttp-Max-Message-Bytes";

    /** From the reader of a stream with {@link #GROUPS}, when it opens: the size of its table, in decimal. */
    public static final String GROUP_SLOTS = "X-Rafthttp-Group-Slots";

    /** In the response to a push stream: {@code true} if its request has passed an HTTP proxy. */
    public static final String PROXIED = "X-Rafthttp-Proxied";

    /** With the value {@code no}, makes nginx pass a response on as it comes. */
    public static final String ACCEL_BUFFERING = "X-Accel-Buffering";

    /** The sender's member ID. */
    public static final String SERVER_FROM = "X-Server-From";
    /** The sender's version, in requests and in the responses of streams. */
    public static final String SERVER_VERSION = "X-Server-Version";
    /** The lowest version the sender works with. */
    public static final String MIN_CLUSTER_VERSION = "X-Min-Cluster-Version";
    /** The sender's cluster ID. */
    public static final String CLUSTER_ID = "X-Etcd-Cluster-ID";
    /** The sender's own URLs, comma-separated. */
    public static final String PEER_URLS = "X-PeerURLs";
    /**
     * A UUID of the sender's process, which changes with each restart.
     *
     * <p>WIRE: this header is ours. etcd members neither send nor read it.
     */
    public static final String INSTANCE = "X-Rafthttp-Instance";
    /**
     * In the response to a probe: the SHA-256 of the responder's {@link #INSTANCE}, in hexadecimal. It tells which process is at
     * a member's URL, without giving away the value that would let others pass for it.
     *
     * <p>WIRE: this header is ours.
     */
    public static final String INSTANCE_DIGEST = "X-Rafthttp-Instance-Digest";

    /**
     * In the response to a numbered request: an opaque value that changes when the responder's process or Raft node restarts.
     * A post or batch repeats the last known value. Another incarnation rejects it, because it may be a repeat or too old.
     */
    public static final String INCARNATION = "X-Rafthttp-Incarnation";

    /**
     * In a request that carries messages: a decimal number, higher for each request of the same {@link #INSTANCE}. The
     * receiver handles each number once.
     */
    public static final String SEQUENCE = "X-Rafthttp-Sequence";

    /**
     * Extensions of the push dialect, separated by commas: in the request those that the sender offers, in the response those of
     * them that are in use. Unknown ones are ignored.
     *
     * <p>WIRE: this header is ours.
     */
    public static final String EXTENSIONS = "X-Rafthttp-Extensions";

    /**
     * An {@linkplain #EXTENSIONS extension}: each acknowledgement is three u64 instead of one, the messages delivered, the
     * messages refused, and the link heartbeats read since the stream began.
     */
    public static final String FULL_ACKS = "full-acks";

    /** An {@linkplain #EXTENSIONS extension}: link heartbeats and acknowledgements back off while little flows. */
    public static final String QUIET = "quiet";

    /** An {@linkplain #EXTENSIONS extension}: the stream also carries the messages of Raft groups. It needs {@link #FULL_ACKS}. */
    public static final String GROUPS = "groups";

    /** An {@linkplain #EXTENSIONS extension}: the frames are wrapped into blocks with checksums. The writer wants them. */
    public static final String CRC32C = "crc32c";

    /** The same, but the writer leaves it to the reader. */
    public static final String CRC32C_OPTIONAL = "crc32c-optional";

    /** The member for which a stream is meant. */
    public static final String RAFT_TO = "X-Raft-To";

    /** Content type of {@code POST /raft}. */
    public static final String PROTOBUF = "application/protobuf";
    /** Content type of streams and of {@code POST /raft/snapshot}. */
    public static final String OCTETS = "application/octet-stream";

    private Protocol() {}

    /** In the push dialect, the path of a stream. */
    public static String pushPath(StreamType type) {
        return type == StreamType.MSGAPP ? PUSH_MSGAPP_PATH : PUSH_MESSAGE_PATH;
    }

    /** In the push dialect, the path of a stream's batches. */
    public static String batchPath(StreamType type) {
        return BATCH_PATH + (type == StreamType.MSGAPP ? "msgappv2" : "message");
    }

    /** In etcd's dialect, the path at which {@code reader} asks a peer for a stream. */
    public static String pullPath(StreamType type, MemberId reader) {
        return switch (type) {
            case MSGAPP -> PULL_MSGAPP_PATH + "/" + reader;
            case MESSAGE -> PULL_MESSAGE_PATH + "/" + reader;
        };
    }
}
