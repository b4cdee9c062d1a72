package dev.rafthttp.internal.client;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RejectionReason.RequestKind;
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
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.http.HttpStatus;

/** Converts a peer's error responses to exceptions. */
final class ResponseErrors {
    private static final int MAX_QUOTED_CHARACTERS = 200;
    private static final String USE_HTTPS = "; if that port uses TLS, the peer's URL must start with https://";

    /** Hop-by-hop and framing headers, which describe the connection rather than the peer's response. */
    private static final Set<HttpHeader> HOP_BY_HOP_HEADERS = EnumSet.of(
            HttpHeader.CONNECTION,
            HttpHeader.KEEP_ALIVE,
            HttpHeader.PROXY_AUTHENTICATE,
            HttpHeader.TRANSFER_ENCODING,
            HttpHeader.CONTENT_LENGTH,
            HttpHeader.TRAILER,
            HttpHeader.UPGRADE);

    private ResponseErrors() {}

    /**
     * @param dialect the dialect of the requested stream; irrelevant for a post
     * @param cluster the local cluster ID
     * @param body the response body, possibly empty
     */
    static RaftTransportException of(
            RequestKind asked,
            Dialect dialect,
            ClusterId cluster,
            MemberId peer,
            URI url,
            int status,
            HttpFields headers,
            String body) {
        Rejection response = Rejection.parse(cluster, status, endToEnd(headers), body);
        RaftTransportException error = describe(asked, dialect, cluster, peer, url, response);
        error.initCause(new RejectedException(response));
        return error;
    }

    private static RaftTransportException describe(
            RequestKind asked, Dialect dialect, ClusterId cluster, MemberId peer, URI url, Rejection response) {
        String subject = "peer " + peer + " at " + url;
        int status = response.status();
        String text = response.body().strip();
        if (asked == RequestKind.STREAM && isEtcdsRejectionOfPush(response)) {
            // Not permanent, because the response does not prove that it comes from a member.
            return new PeerException(
                    FailureReason.REJECTED,
                    subject + " responded with 405, as etcd does; probably a "
                            + Protocol.dialectMismatch(Dialect.PUSH));
        }
        if (response.meansRemoved(asked)) {
            return new RemovedMemberException(
                    peer, subject + " reports that this member was removed from the cluster (" + status + ")");
        }
        // This is the only rejection that is trusted from another cluster.
        if (response.namesCluster() && response.isExactly(RejectionReason.CLUSTER_ID_MISMATCH)) {
            return new PeerException(
                    FailureReason.WRONG_MEMBER,
                    subject + " belongs to another cluster (ID "
                            + LogText.shortened(
                                    String.valueOf(response.header(Protocol.CLUSTER_ID)), MAX_QUOTED_CHARACTERS)
                            + ")");
        }
        String quoted =
                subject + " responded with " + status + " \"" + LogText.shortened(text, MAX_QUOTED_CHARACTERS) + "\"";
        if (isRejectionOfPlainHttp(url, response)) {
            return new PeerException(FailureReason.REJECTED, quoted + USE_HTTPS);
        }
        if (!response.isFromMember()) {
            return new PeerException(
                    FailureReason.REJECTED, quoted + " (response is not from cluster " + cluster + ")");
        }
        if (response.isExactly(RejectionReason.INCOMPATIBLE_VERSION)) {
            return new PeerException(
                    FailureReason.INCOMPATIBLE, subject + " rejected this member's version as incompatible");
        }
        if (response.isExactly(RejectionReason.TO_FIELD_MISMATCH)) {
            return new PeerException(
                    FailureReason.WRONG_MEMBER, subject + " has a different member ID; check the peer URL");
        }
        if (response.isExactly(RejectionReason.DIALECT_MISMATCH)) {
            return new PeerException(
                    FailureReason.INCOMPATIBLE, subject + " rejected the stream: " + Protocol.dialectMismatch(dialect));
        }
        return status == RejectionReason.POST_TOO_LARGE.status()
                ? new FrameTooLargeException(subject + " rejected the message as too large (413)")
                : new PeerException(FailureReason.REJECTED, quoted);
    }

    /** WIRE: etcd allows only GET under its stream path, and states no cluster ID when it rejects another method. */
    private static boolean isEtcdsRejectionOfPush(Rejection response) {
        return response.status() == HttpStatus.METHOD_NOT_ALLOWED_405
                && "GET".equals(response.header("Allow"))
                && !response.namesCluster();
    }

    /** The TLS ports of Go's server, nginx and Apache httpd explain this mistake in a plain response. */
    private static boolean isRejectionOfPlainHttp(URI url, Rejection response) {
        return HttpScheme.HTTP.is(url.getScheme())
                && response.status() == HttpStatus.BAD_REQUEST_400
                && !response.namesCluster()
                && response.body().contains("HTTPS");
    }

    static RaftTransportException ofPost(ClusterId cluster, MemberId peer, URI url, Response response, String body) {
        return of(RequestKind.POST, cluster, peer, url, response, body);
    }

    static RaftTransportException ofStream(ClusterId cluster, MemberId peer, URI url, Response response, String body) {
        return of(RequestKind.STREAM, cluster, peer, url, response, body);
    }

    private static RaftTransportException of(
            RequestKind asked, ClusterId cluster, MemberId peer, URI url, Response response, String body) {
        if (response.getVersion() == null) {
            // Jetty makes up the status 400 for bytes that are not a status line, such as a TLS alert.
            return new PeerException(
                    FailureReason.REJECTED,
                    "peer " + peer + " at " + url + " did not respond with HTTP"
                            + (HttpScheme.HTTP.is(url.getScheme()) ? USE_HTTPS : ""));
        }
        Dialect dialect = HttpMethod.GET.is(response.getRequest().getMethod()) ? Dialect.ETCD : Dialect.PUSH;
        return of(asked, dialect, cluster, peer, url, response.getStatus(), response.getHeaders(), body);
    }

    /** Returns an error if checksums are required but the stream was accepted without them. */
    static Optional<RaftTransportException> ofExtensions(
            Checksums checksums, MemberId peer, URI url, Extensions agreed) {
        if (checksums != Checksums.ON || agreed.hasChecksums()) {
            return Optional.empty();
        }
        return Optional.of(new PeerException(
                FailureReason.INCOMPATIBLE,
                "checksums are required, but peer " + peer + " at " + url + " accepted the stream without them"));
    }

    /** Returns whether the response has the given status and comes from a member of the local cluster. */
    static boolean isSuccess(ClusterId cluster, Response response, int success) {
        return response.getStatus() == success && RejectionReason.isFromMember(cluster, response.getHeaders()::get);
    }

    /** Returns whether the headers of a response show another cluster, or another member than the dialed one. */
    static boolean isFromSomebodyElse(ClusterId cluster, MemberId dialed, Response response) {
        HttpFields headers = response.getHeaders();
        if (!RejectionReason.isFromMember(cluster, headers::get)) {
            return headers.contains(Protocol.CLUSTER_ID);
        }
        String responder = headers.get(Protocol.SERVER_FROM);
        if (responder != null) {
            return !responder.equals(dialed.toString());
        }
        // WIRE: etcd does not name itself, and rejects another member's stream with 412. It otherwise uses that status
        // only for an incompatible version, which makes the address just as useless.
        return response.getStatus() == HttpStatus.PRECONDITION_FAILED_412
                && HttpMethod.GET.is(response.getRequest().getMethod());
    }

    /** Prevents connection reuse unless the response is successful. Must be called from the headers callback. */
    static void closeUnlessSuccess(ClusterId cluster, Response response, int success) {
        if (!isSuccess(cluster, response, success)) {
            AnyHostClient.closeAfter(response);
        }
    }

    /** Returns the server version in the response, or empty if it is missing or malformed. */
    static Optional<ServerVersion> announcedVersion(Response response) {
        return Optional.ofNullable(response.getHeaders().get(Protocol.SERVER_VERSION))
                .filter(ServerVersion::isWellFormed)
                .map(ServerVersion::parse);
    }

    private static Map<String, List<String>> endToEnd(HttpFields headers) {
        return headers.stream()
                .filter(field -> field.getHeader() == null || !HOP_BY_HOP_HEADERS.contains(field.getHeader()))
                .filter(field -> !field.is(Protocol.INCARNATION) && !field.is(Protocol.SERVER_FROM))
                .collect(Collectors.groupingBy(
                        HttpField::getName,
                        LinkedHashMap::new,
                        Collectors.mapping(HttpField::getValue, Collectors.toList())));
    }

    /** Returns the error for a failed dial, whether or not a response was received. */
    static RaftTransportException ofStream(
            ClusterId cluster, MemberId peer, URI url, Result result, ResponseText body) {
        Response response = result.getResponse();
        if (response != null
                && response.getStatus() != 0
                && !HttpStatus.isInterim(response.getStatus())
                && response.getStatus() != HttpStatus.OK_200) {
            return ofStream(cluster, peer, url, response, body.toString());
        }
        Throwable failure = result.getFailure();
        return PeerException.unreachable(
                "peer " + peer + " cannot be reached at " + url + ": " + Failures.brief(failure), failure);
    }
}
