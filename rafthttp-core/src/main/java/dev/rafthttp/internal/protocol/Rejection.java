package dev.rafthttp.internal.protocol;

import dev.rafthttp.ClusterId;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.RejectionReason.RequestKind;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An error response, whether this member sends, receives or relays it. A {@link RejectedException} carries it wherever
 * a {@link Throwable} is needed.
 *
 * <p>A web server or proxy at the peer's address could return any status, so most conclusions require a cluster ID.
 *
 * @param reason null if the text of a received response is not recognized, or a relayed one states no reason
 * @param headers the end-to-end headers, in response order. When sent, they replace the transport's headers of the same
 *     names, and an empty list removes a header
 * @param body the verbatim response text. One that is longer than any valid response from a member is truncated
 * @param detail the text for the local log, which is not sent
 */
public record Rejection(
        Origin origin,
        @Nullable RejectionReason reason,
        int status,
        Map<String, List<String>> headers,
        String body,
        String detail)
        implements UploadResponse {

    /** The headers of Go's {@code http.Error}. */
    private static final Map<String, List<String>> PLAIN_TEXT = Collections.unmodifiableMap(new TreeMap<>(
            Map.of("Content-Type", List.of("text/plain;charset=utf-8"), "X-Content-Type-Options", List.of("nosniff"))));

    /** WIRE: senders compare the bodies of these rejections with fixed strings, so nothing may be appended. */
    private static final Set<RejectionReason> WITHOUT_EXPLANATION = EnumSet.of(
            RejectionReason.POST_FROM_REMOVED_MEMBER,
            RejectionReason.INCOMPATIBLE_VERSION,
            RejectionReason.CLUSTER_ID_MISMATCH,
            RejectionReason.TO_FIELD_MISMATCH);

    /** Who has chosen the response. */
    public enum Origin {
        /** This member's transport, which logs it. */
        LOCAL,
        /** A relay, for a request that it could not forward. The transport neither logs nor counts it. */
        RELAYED,
        /** A server whose response carries this cluster's ID. */
        MEMBER,
        /** A server whose response carries another cluster's ID. */
        OTHER_CLUSTER,
        /** A server whose response carries no cluster ID, such as a proxy. */
        OTHER_SERVER
    }

    /** Returns this member's rejection of a request. */
    public static Rejection of(RejectionReason reason, String detail) {
        return of(reason, detail, null);
    }

    /** Returns a rejection whose response text ends with the explanation, in parentheses. */
    public static Rejection of(RejectionReason reason, String detail, @Nullable String explanation) {
        String text = explanation == null || WITHOUT_EXPLANATION.contains(reason)
                ? reason.text()
                : reason.text() + " (" + LogText.oneLine(explanation) + ")";
        return new Rejection(Origin.LOCAL, reason, reason.status(), PLAIN_TEXT, text + "\n", LogText.oneLine(detail));
    }

    /** Returns a rejection whose detail is meant for the client too. */
    public static Rejection explained(RejectionReason reason, String detail) {
        return of(reason, detail, detail);
    }

    /** Returns a response that a relay has chosen because of a failure. */
    public static Rejection relayed(int status, Map<String, List<String>> headers, String body, Throwable cause) {
        return new Rejection(Origin.RELAYED, null, status, headers, body, String.valueOf(cause.getMessage()));
    }

    /** Returns a rejection that closes the connection without a response, as if the member were down. */
    public static Rejection abort(Throwable cause) {
        return relayed(0, Map.of(), "", cause);
    }

    /** Classifies a response that a member of {@code cluster} has received. */
    public static Rejection parse(ClusterId cluster, int status, Map<String, List<String>> headers, String body) {
        Origin other = header(headers, Protocol.CLUSTER_ID) == null ? Origin.OTHER_SERVER : Origin.OTHER_CLUSTER;
        Origin origin = RejectionReason.isFromMember(cluster, name -> header(headers, name)) ? Origin.MEMBER : other;
        RejectionReason stated = RejectionReason.statedBy(status, body.strip()).orElse(null);
        return new Rejection(origin, stated, status, headers, body, "status " + status);
    }

    /** Returns the received response that has caused a failure, or empty if there was none. */
    public static Optional<Rejection> behind(Throwable failure) {
        return failure.getCause() instanceof RejectedException cause
                        && cause.rejection().isReceived()
                ? Optional.of(cause.rejection())
                : Optional.empty();
    }

    /** Returns the same response for another reason. An upload is rejected with the reason instead of the response. */
    public Rejection withReason(RejectionReason other) {
        return new Rejection(origin, other, status, headers, body, detail);
    }

    public Rejection withHeader(String name, String value) {
        Map<String, List<String>> more = new LinkedHashMap<>(headers);
        more.put(name, List.of(value));
        return new Rejection(origin, reason, status, more, body, detail);
    }

    /** Returns the first value of a header, or null. The name is case-insensitive. */
    public @Nullable String header(String name) {
        return header(headers, name);
    }

    private static @Nullable String header(Map<String, List<String>> headers, String name) {
        return headers.entrySet().stream()
                .filter(header -> header.getKey().equalsIgnoreCase(name))
                .flatMap(header -> header.getValue().stream())
                .findFirst()
                .orElse(null);
    }

    public boolean isReceived() {
        return origin != Origin.LOCAL && origin != Origin.RELAYED;
    }

    public boolean isRelayed() {
        return origin == Origin.RELAYED;
    }

    public boolean isAbort() {
        return isRelayed() && status == 0;
    }

    /** Returns whether the received response carries the ID of any cluster. */
    public boolean namesCluster() {
        return origin == Origin.MEMBER || origin == Origin.OTHER_CLUSTER;
    }

    /** Returns whether the received response carries this cluster's ID. */
    public boolean isFromMember() {
        return origin == Origin.MEMBER;
    }

    /** Returns whether the response has exactly the status and text of a reason, with nothing appended. */
    public boolean isExactly(RejectionReason expected) {
        return status == expected.status() && body.strip().equals(expected.text());
    }

    /** Returns whether a member of this cluster reports that the sender has been removed. */
    public boolean meansRemoved(RequestKind kind) {
        // WIRE: a member includes its version in every stream response, but never in a post response.
        boolean isClaimed = kind == RequestKind.STREAM
                ? status == RejectionReason.REMOVED_MEMBER.status() && header(Protocol.SERVER_VERSION) != null
                : isExactly(RejectionReason.POST_FROM_REMOVED_MEMBER);
        return isClaimed && isFromMember();
    }

    /** Returns whether the status, from a member or a proxy, means that the member is temporarily unavailable. */
    public boolean isUnavailable() {
        return status >= 502 && status <= 504;
    }

    /** Returns false for a response that concerns only its request, such as a proxy's rejection of streams. */
    public boolean meansDown() {
        return isFromMember()
                ? reason == RejectionReason.NO_NODE || reason == RejectionReason.NOT_RUNNING
                : isUnavailable();
    }

    /** Returns whether a member of any cluster has responded, and knows the request's path and method. */
    public boolean isUnderstood() {
        return namesCluster()
                && status != RejectionReason.METHOD_NOT_ALLOWED.status()
                && (status != RejectionReason.NOT_FOUND.status()
                        || body.startsWith(RejectionReason.SENDER_NOT_FOUND.text()));
    }

    /**
     * Returns whether the response proves that the member did not accept the request. Any other response, such as a
     * proxy's 504, leaves the message in doubt.
     */
    public boolean isDefinite() {
        return status >= 400
                && namesCluster()
                && reason != RejectionReason.OUTCOME_UNKNOWN
                && reason != RejectionReason.NOT_A_MEMBER;
    }

    /** Returns whether the member rejected a snapshot because its disk is full. */
    public boolean isOutOfSpace() {
        // WIRE: etcd has no status for this, and a node's own failure to store a snapshot has none. Both append
        // the text of ENOSPC, which Go never translates.
        return reason == RejectionReason.INSUFFICIENT_STORAGE
                || (reason != null && body.toLowerCase(Locale.ROOT).contains("no space left on device"));
    }
}
