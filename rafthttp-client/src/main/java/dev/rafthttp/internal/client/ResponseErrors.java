package dev.rafthttp.internal.client;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.error.ClusterMismatchException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.IncompatibleVersionException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.Extensions;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.protocol.Refusal.Asked;
import dev.rafthttp.internal.relay.RefusalResponse;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogText;
import java.net.URI;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;

/** Converts a peer's error responses to exceptions. */
final class ResponseErrors {
    private static final int SHOWN_CHARACTERS = 200;

    /** Hop-by-hop and framing headers, which describe the connection rather than the peer's response. */
    private static final Set<HttpHeader> OF_ONE_HOP = EnumSet.of(
            HttpHeader.CONNECTION,
            HttpHeader.KEEP_ALIVE,
            HttpHeader.PROXY_AUTHENTICATE,
            HttpHeader.TRANSFER_ENCODING,
            HttpHeader.CONTENT_LENGTH,
            HttpHeader.TRAILER,
            HttpHeader.UPGRADE);

    private ResponseErrors() {}

    /**
     * @param ours the local cluster ID
     * @param body the response body, possibly empty
     */
    static RaftTransportException of(
            Asked asked, ClusterId ours, MemberId peer, URI url, int status, HttpFields headers, String body) {
        String who = "peer " + peer + " at " + url;
        String text = body.strip();
        return switch (Refusal.meaning(asked, ours, headers::get, status, text)) {
            case REMOVED ->
                new RemovedMemberException(
                        peer, who + " says that this member has been removed from the cluster (" + status + ")");
            case INCOMPATIBLE_VERSION ->
                new IncompatibleVersionException(who + " does not work with this member's version");
            case OTHER_CLUSTER ->
                new ClusterMismatchException(who + " belongs to another cluster, "
                        + LogText.shortened(headers.get(Protocol.CLUSTER_ID), SHOWN_CHARACTERS));
            case OTHER_MEMBER -> new ClusterMismatchException(who + " is another member than the one that was dialled");
            case OTHER_DIALECT ->
                new IncompatibleVersionException(
                        who + " has this member configured with the other dialect, and does not take its streams");
            case TOO_LARGE -> new FrameTooLargeException(who + " does not take a message of this size (413)");
            case UNREACHABLE ->
                new PeerUnreachableException(who + " responded with " + status + " \""
                        + LogText.shortened(text, SHOWN_CHARACTERS) + "\""
                        + (Refusal.isFromMember(ours, headers::get) ? "" : " without the ID of cluster " + ours));
        };
    }

    static RaftTransportException ofPost(ClusterId ours, MemberId peer, URI url, Response response, String body) {
        return of(Asked.POST, ours, peer, url, response, body);
    }

    static RaftTransportException ofStream(ClusterId ours, MemberId peer, URI url, Response response, String body) {
        return of(Asked.STREAM, ours, peer, url, response, body);
    }

    private static RaftTransportException of(
            Asked asked, ClusterId ours, MemberId peer, URI url, Response response, String body) {
        RaftTransportException refusal = of(asked, ours, peer, url, response.getStatus(), response.getHeaders(), body);
        refusal.initCause(new RefusalResponse(response.getStatus(), headers(response), body));
        return refusal;
    }

    /** Returns an error if checksums are required but the stream was accepted without them. */
    static Optional<RaftTransportException> ofExtensions(
            Checksums checksums, MemberId peer, URI url, Extensions agreed) {
        if (checksums != Checksums.ON || agreed.hasChecksums()) {
            return Optional.empty();
        }
        return Optional.of(new IncompatibleVersionException(
                "checksums are on, but peer " + peer + " at " + url + " accepted the stream without them"));
    }

    /** Returns whether the response has the given status and comes from a member of the local cluster. */
    static boolean isSuccess(ClusterId ours, Response response, int success) {
        return response.getStatus() == success && Refusal.isFromMember(ours, response.getHeaders()::get);
    }

    /** Prevents connection reuse unless the response is successful. Must be called from the headers callback. */
    static void closeUnlessSuccess(ClusterId ours, Response response, int success) {
        if (!isSuccess(ours, response, success)) {
            AnyHostClient.closeAfter(response);
        }
    }

    /** Returns the server version in the response, or empty if it is missing or malformed. */
    static Optional<ServerVersion> announcedVersion(Response response) {
        return Optional.ofNullable(response.getHeaders().get(Protocol.SERVER_VERSION))
                .filter(ServerVersion::isWellFormed)
                .map(ServerVersion::parse);
    }

    private static Map<String, List<String>> headers(Response response) {
        return response.getHeaders().stream()
                .filter(field -> field.getHeader() == null || !OF_ONE_HOP.contains(field.getHeader()))
                .filter(field -> !field.is(Protocol.INCARNATION))
                .collect(Collectors.groupingBy(
                        HttpField::getName,
                        LinkedHashMap::new,
                        Collectors.mapping(HttpField::getValue, Collectors.toList())));
    }

    /** Returns the error for a failed dial, whether or not a response was received. */
    static RaftTransportException ofStream(ClusterId ours, MemberId peer, URI url, Result result, ResponseText body) {
        Response response = result.getResponse();
        if (response != null
                && response.getStatus() != 0
                && !HttpStatus.isInterim(response.getStatus())
                && response.getStatus() != HttpStatus.OK_200) {
            return ofStream(ours, peer, url, response, body.toString());
        }
        Throwable failure = result.getFailure();
        return new PeerUnreachableException(
                "peer " + peer + " cannot be reached at " + url + ": " + Failures.brief(failure), failure);
    }
}
