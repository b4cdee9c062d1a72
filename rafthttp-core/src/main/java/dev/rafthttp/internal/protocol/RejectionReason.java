package dev.rafthttp.internal.protocol;

import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.error.FailureReason;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reasons for which a member or relay rejects a request. Each reason defines an HTTP status and a response text.
 * Reasons that also exist in etcd use etcd's text.
 *
 * <p>WIRE: a 403 response to a post means that the sender has been removed, and causes an etcd sender to shut down. A
 * {@link MessageRules} violation therefore never yields 403, even if the {@code from} field of a forwarded message
 * names a removed member. If the {@code to} field is wrong, etcd responds with 500 and closes the connection, whereas
 * this implementation keeps the connection open. In both cases, the sender treats the post as failed.
 */
public enum RejectionReason {
    METHOD_NOT_ALLOWED(405, "Method Not Allowed"),
    NOT_RUNNING(503, "transport not running"),
    NO_NODE(503, "no Raft node is attached"),
    NODE_DETACHED(503, "the Raft node has detached"),
    // WIRE: the 412 responses are distinguished only by their text.
    INCOMPATIBLE_VERSION(412, "incompatible version"),
    CLUSTER_ID_MISMATCH(412, "cluster ID mismatch"),
    TO_FIELD_MISMATCH(412, "to field mismatch"),
    DIALECT_MISMATCH(412, "dialect mismatch"),
    CHECKSUMS_REQUIRED(412, "checksums required"),
    // WIRE: certificate errors must not use 403, because an etcd member that receives 403 concludes that it has been
    // removed. These errors are considered transient, because a new URL or certificate can fix them.
    CERTIFICATE_MISMATCH(412, "certificate belongs to another member"),
    CERTIFICATE_OF_NO_MEMBER(412, "certificate belongs to no member"),
    CERTIFICATE_NOT_TRUSTED(412, "certificate not trusted"),
    NOT_FOUND(404, "404 page not found"),
    /** The client sent a sidecar or relay API request to the peer port. */
    NOT_THE_API(404, "this port is for Raft peers; use the --listen-node address for the sidecar or relay API"),
    INVALID_PATH(404, "invalid path"),
    INVALID_FROM(404, "invalid from"),
    REMOVED_MEMBER(410, "removed member"),
    SENDER_NOT_FOUND(404, "error sender not found"),
    PEER_UNREACHABLE(503, "peer unreachable"),
    NOT_A_MEMBER(502, "the next hop is not a member of this cluster"),
    DUPLICATE_MEMBER(503, "member ID is in use by another process"),
    TOO_MANY_CONNECTIONS(503, "too many connections from this member"),
    // WIRE: etcd never sends a body with a content encoding, and would misinterpret an encoded body if it received one.
    BODY_ENCODED(415, "Unsupported Media Type"),
    // WIRE: this is the only rejection with status 403. etcd rejects posts from removed members in its server layer
    // rather than in its transport, and uses a different status and text.
    POST_FROM_REMOVED_MEMBER(403, "cannot process message from removed member"),
    INVALID_BATCH(400, "invalid batch"),
    UNKNOWN_STREAM(409, "no such stream"),
    OFFSET_MISMATCH(409, "offset mismatch"),
    /** It is unknown whether Raft received the message. */
    OUTCOME_UNKNOWN(409, "outcome unknown"),

    POST_TOO_LARGE(413, "raft message too large"),
    POST_OUT_OF_MEMORY(503, "not enough memory for the raft message"),
    POST_UNREADABLE(400, "error reading raft message"),
    POST_NO_MESSAGE(400, "error unmarshalling raft message"),
    POST_WRONG_TYPE(400, "wrong raft message type"),
    POST_CLOSING(503, "member is shutting down"),
    POST_NOT_PROCESSED(500, "error processing raft message"),
    SNAPSHOT_OUT_OF_MEMORY(503, "not enough memory for the snapshot message"),
    SNAPSHOTS_TOO_MANY(503, "too many snapshots are being received"),
    // WIRE: etcd appends the cause in parentheses to the following texts.
    SNAPSHOT_NO_MESSAGE(400, "failed to decode raft message"),
    SNAPSHOT_NOT_SAVED(500, "failed to save KV snapshot"),
    SNAPSHOT_CLOSING(503, "member is shutting down"),
    SNAPSHOT_NOT_PROCESSED(500, "failed to process raft message"),
    INVALID_UPLOAD(400, "invalid upload"),
    UNKNOWN_UPLOAD(404, "no such upload"),
    OBSOLETE_UPLOAD(409, "obsolete upload"),
    CHECKSUM_MISMATCH(400, "checksum mismatch"),
    DIGEST_MISMATCH(400, "digest mismatch"),
    INSUFFICIENT_STORAGE(507, "not enough space for the snapshot");

    private final int status;
    private final String text;

    /** The kind of request. The same status can mean different things for streams and posts. */
    public enum RequestKind {
        STREAM,
        /** A post, with or without snapshot data. */
        POST
    }

    RejectionReason(int status, String text) {
        this.status = status;
        this.text = text;
    }

    public int status() {
        return status;
    }

    /** Returns the response text, without a line terminator. */
    public String text() {
        return text;
    }

    /** Returns the rejection for a path that the peer port does not serve. */
    public static RejectionReason ofUnknownPath(String path) {
        boolean isOfApi = path.startsWith("/v1/")
                || Set.of("/", "/healthz", "/readyz", "/metrics").contains(path);
        return isOfApi ? NOT_THE_API : NOT_FOUND;
    }

    /**
     * Returns whether a request or response carries this cluster's ID, as all stream, post and snapshot traffic does.
     *
     * @param header returns the value of a header, or null
     */
    public static boolean isFromMember(ClusterId clusterId, Function<String, @Nullable String> header) {
        return clusterId.toString().equals(header.apply(Protocol.CLUSTER_ID));
    }

    /** Returns the rejection for a posted message that failed validation. */
    public static RejectionReason of(DropReason reason) {
        return switch (reason) {
            case TO_MISMATCH -> TO_FIELD_MISMATCH;
            case FROM_MISMATCH, FROM_REMOVED -> INVALID_FROM;
            case UNKNOWN_PEER -> SENDER_NOT_FOUND;
            case EMPTY -> POST_NO_MESSAGE;
            default -> POST_WRONG_TYPE;
        };
    }

    /** Returns the rejection for a snapshot that could not be processed. */
    public static RejectionReason ofSnapshot(Throwable cause) {
        if (cause instanceof RejectedException rejected) {
            return Objects.requireNonNullElse(rejected.rejection().reason(), OUTCOME_UNKNOWN);
        }
        if (FailureReason.NODE_DETACHED.matches(cause)) {
            return NODE_DETACHED;
        }
        if (Rejection.behind(cause).filter(Rejection::isOutOfSpace).isPresent()) {
            return INSUFFICIENT_STORAGE;
        }
        RejectionReason own = cause instanceof RejectedExecutionException ? SNAPSHOT_CLOSING : SNAPSHOT_NOT_PROCESSED;
        return of(RequestKind.POST, cause).orElse(own);
    }

    /**
     * Parses a member's error response, which may include a cause in parentheses. Returns empty if it is not
     * recognized.
     */
    public static Optional<RejectionReason> statedBy(int status, String body) {
        return Stream.of(values())
                .filter(each -> each.status == status && (body.equals(each.text) || body.startsWith(each.text + " (")))
                .findFirst();
    }

    /**
     * Maps another member's error response to the equivalent rejection, so that it can be forwarded. Returns empty if
     * there is no equivalent.
     */
    public static Optional<RejectionReason> of(RequestKind kind, Throwable cause) {
        if (cause instanceof RemovedMemberException) {
            return Optional.of(kind == RequestKind.STREAM ? REMOVED_MEMBER : POST_FROM_REMOVED_MEMBER);
        }
        if (FailureReason.INCOMPATIBLE.matches(cause)) {
            return Optional.of(INCOMPATIBLE_VERSION);
        }
        return FailureReason.WRONG_MEMBER.matches(cause) ? Optional.of(CLUSTER_ID_MISMATCH) : Optional.empty();
    }
}
