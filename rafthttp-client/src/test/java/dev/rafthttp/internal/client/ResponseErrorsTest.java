package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason.RequestKind;
import java.net.URI;
import java.util.List;
import org.eclipse.jetty.http.HttpFields;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.FieldSource;

class ResponseErrorsTest {
    private static final MemberId PEER = MemberId.parse("b2");
    private static final URI URL = URI.create("http://10.0.0.2:2380");

    static final List<Arguments> RESPONSES = List.of(
            Arguments.of(RequestKind.POST, 400, "error unmarshalling raft message\n", FailureReason.REJECTED, false),
            Arguments.of(
                    RequestKind.POST,
                    403,
                    "cannot process message from removed member\n",
                    RemovedMemberException.class,
                    true),
            Arguments.of(
                    RequestKind.POST,
                    403,
                    "cannot process message from removed member",
                    RemovedMemberException.class,
                    true),
            Arguments.of(RequestKind.POST, 403, "RBAC: access denied", FailureReason.REJECTED, false),
            Arguments.of(
                    RequestKind.POST,
                    403,
                    "cannot process message to mismatch member\n",
                    FailureReason.REJECTED,
                    false),
            Arguments.of(RequestKind.POST, 403, "", FailureReason.REJECTED, false),
            Arguments.of(
                    RequestKind.STREAM,
                    403,
                    "cannot process message from removed member\n",
                    FailureReason.REJECTED,
                    false),
            Arguments.of(RequestKind.STREAM, 403, "RBAC: access denied", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 404, "invalid path\n", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 404, "invalid from\n", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 404, "error sender not found\n", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 405, "Method Not Allowed\n", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 410, "removed member\n", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.STREAM, 410, "removed member\n", RemovedMemberException.class, true),
            Arguments.of(RequestKind.STREAM, 410, "", RemovedMemberException.class, true),
            Arguments.of(RequestKind.POST, 412, "incompatible version\n", FailureReason.INCOMPATIBLE, true),
            Arguments.of(RequestKind.POST, 412, "cluster ID mismatch\n", FailureReason.WRONG_MEMBER, true),
            Arguments.of(RequestKind.POST, 412, "to field mismatch\n", FailureReason.WRONG_MEMBER, true),
            Arguments.of(RequestKind.POST, 412, "something newer\n", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 412, "", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 413, "", FrameTooLargeException.class, false),
            Arguments.of(RequestKind.POST, 500, "error processing raft message\n", FailureReason.REJECTED, false),
            Arguments.of(RequestKind.POST, 503, "", FailureReason.REJECTED, false));

    @ParameterizedTest
    @FieldSource("RESPONSES")
    void shouldMapErrorResponseToException(
            RequestKind kind, int status, String body, Object reasonOrType, boolean permanent) {
        RaftTransportException error = ofMember(kind, status, body);

        assertThat(Transports.reasonOrType(error)).isEqualTo(reasonOrType);
        assertThat(error).hasMessageContaining("peer b2 at http://10.0.0.2:2380");
        assertThat(error.isPermanent()).isEqualTo(permanent);
    }

    @Test
    void shouldIncludeStatusAndBodyForGenericError() {
        assertThat(ofMember(RequestKind.POST, 404, "error sender not found\n"))
                .hasMessageEndingWith("responded with 404 \"error sender not found\"");
    }

    @Test
    void shouldNameBothDialectsWhenEtcdRejectsPushStream() {
        assertThat(of(
                        RequestKind.STREAM,
                        405,
                        "Method Not Allowed\n",
                        HttpFields.build().put("Allow", "GET")))
                .matches(FailureReason.REJECTED::matches)
                .hasMessageContainingAll("this member uses push and its peer uses etcd", "--peer-dialect");
    }

    @Test
    void shouldIncludeRemoteClusterIdOnMismatch() {
        assertThat(of(RequestKind.POST, 412, "cluster ID mismatch\n", headers("dead")))
                .hasMessageEndingWith("belongs to another cluster (ID dead)");
    }

    @Test
    void shouldIncludeStatusAndBodyWhenProxyReturns403() {
        assertThat(ofMember(RequestKind.STREAM, 403, "RBAC: access denied"))
                .hasMessage("peer b2 at http://10.0.0.2:2380 responded with 403 \"RBAC: access denied\"");
    }

    @Test
    void shouldIdentifyReportingPeerOnRemoval() {
        assertThat(ofMember(RequestKind.STREAM, 410, "removed member\n"))
                .isInstanceOfSatisfying(
                        RemovedMemberException.class,
                        removed -> assertThat(removed.reportedBy()).isEqualTo(PEER));
    }

    @Test
    void shouldSuggestHttpsWhenTlsPortRejectsPlainRequest() {
        assertThat(of(RequestKind.STREAM, 400, "Client sent an HTTP request to an HTTPS server.", HttpFields.EMPTY))
                .hasMessageEndingWith("URL must start with https://")
                .hasMessageNotContaining("cluster");
    }

    @Test
    void shouldTruncateLongBody() {
        String message = String.valueOf(
                ofMember(RequestKind.POST, 503, "x".repeat(10_000)).getMessage());

        assertThat(message).contains("x".repeat(200) + "…").doesNotContain("x".repeat(201));
    }

    @ParameterizedTest
    @FieldSource("RESPONSES")
    void shouldTreatResponseFromOutsideClusterAsTemporary(RequestKind kind, int status, String body) {
        assertThat(of(kind, status, body, HttpFields.build().put(Protocol.SERVER_VERSION, "3.6.0")))
                .matches(FailureReason.REJECTED::matches)
                .hasMessageEndingWith("(response is not from cluster c1)");
        assertThat(Transports.reasonOrType(of(kind, status, body, headers("dead"))))
                .isEqualTo(body.startsWith("cluster ID") ? FailureReason.WRONG_MEMBER : FailureReason.REJECTED);
    }

    @Test
    void shouldRequireVersionHeaderOnlyInStreamRemovalResponse() {
        HttpFields headers = HttpFields.build().put(Protocol.CLUSTER_ID, "c1");

        assertThat(of(RequestKind.STREAM, 410, "removed member", headers)).matches(FailureReason.REJECTED::matches);
        assertThat(of(RequestKind.POST, 403, "cannot process message from removed member", headers))
                .isInstanceOf(RemovedMemberException.class);
    }

    private static RaftTransportException ofMember(RequestKind kind, int status, String body) {
        return of(kind, status, body, headers("c1"));
    }

    private static RaftTransportException of(RequestKind kind, int status, String body, HttpFields headers) {
        return ResponseErrors.of(kind, Dialect.PUSH, Transports.CLUSTER, PEER, URL, status, headers, body);
    }

    private static HttpFields.Mutable headers(String cluster) {
        return HttpFields.build().put(Protocol.CLUSTER_ID, cluster).put(Protocol.SERVER_VERSION, "3.6.0");
    }
}
