package dev.rafthttp.relay.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.server.HttpConfiguration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes request lines, and verifies that the relay routes them as etcd would. */
public class PeerPathsFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 2_000;
    private static final int MAX_HEADER_BYTES = 8 << 10;
    private static final byte[] REST = " HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final List<PeerPaths> PATHS =
            List.of(PeerPaths.ETCD, PeerPaths.ETCD.with("GET:/*").with("POST:/*"));

    /** Used only to build requests, and never started. */
    private static final HttpClient CLIENT = new HttpClient();

    private enum EtcdHandler {
        PIPELINE,
        SNAPSHOT,
        STREAM,
        OTHER
    }

    /** The Jazzer entry point. The input is a method and a target, separated by a space. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, PeerPathsFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldEitherRejectRequestLineOrRouteItLikeEtcd(byte[] line) {
        fuzzerTestOneInput(line);
    }

    private static void check(byte[] input) {
        RequestLine line = new RequestLine();
        new HttpParser(line, MAX_HEADER_BYTES, new HttpConfiguration().getHttpCompliance())
                .parseNext(ByteBuffer.allocate(input.length + REST.length)
                        .put(input)
                        .put(REST)
                        .flip());
        HttpURI uri = line.uri;
        if (uri != null) {
            PATHS.forEach(paths -> check(line.method, paths.route(line.method, uri)));
        }
    }

    private static void check(String method, Route route) {
        assertThat(route.rejection().isPresent()).isEqualTo(route.kind() == Route.Kind.REJECTED);
        if (route.kind() == Route.Kind.REJECTED) {
            return;
        }
        Request onward = CLIENT.newRequest(HttpURI.build("http://next:1/")
                        .pathQuery(route.target())
                        .toURI())
                .method(method);
        String written = onward.getPath() + (onward.getQuery() == null ? "" : "?" + onward.getQuery());

        assertThat(written).matches("[!-~]+").isEqualTo(route.target());
        assertThat(handlerOf(written))
                .as(written)
                .isEqualTo(
                        switch (route.kind()) {
                            case MESSAGE -> EtcdHandler.PIPELINE;
                            case SNAPSHOT -> EtcdHandler.SNAPSHOT;
                            case STREAM -> EtcdHandler.STREAM;
                            case UPLOAD, PEER_API, EXTRA, REJECTED -> EtcdHandler.OTHER;
                        });
        if (route.kind() != Route.Kind.STREAM) {
            assertThat(onward.getMethod()).isEqualTo(method);
        }
    }

    /** Models Go's {@code url.ParseRequestURI} and {@code ServeMux} with etcd's patterns, following redirects. */
    private static EtcdHandler handlerOf(String target) {
        String escaped = target.split("\\?", -1)[0];
        String path = cleaned(URLDecoder.decode(escaped.replace("+", "%2B"), StandardCharsets.ISO_8859_1));
        return switch (path) {
            case "/raft" -> EtcdHandler.PIPELINE;
            case "/raft/snapshot" -> EtcdHandler.SNAPSHOT;
            default -> (path + "/").startsWith("/raft/stream/") ? EtcdHandler.STREAM : EtcdHandler.OTHER;
        };
    }

    /** Like Go's {@code path.Clean}, but preserves a trailing slash. */
    private static String cleaned(String path) {
        Deque<String> segments = new ArrayDeque<>();
        for (String segment : path.split("/", -1)) {
            if (segment.equals("..")) {
                segments.pollLast();
            } else if (!segment.isEmpty() && !segment.equals(".")) {
                segments.add(segment);
            }
        }
        return "/" + String.join("/", segments) + (path.endsWith("/") && !segments.isEmpty() ? "/" : "");
    }

    /**
     * Parses the request target in the same way as Jetty's {@code HttpConnection}. If a callback throws, the parser
     * reports a bad request.
     */
    private static final class RequestLine implements HttpParser.RequestHandler {
        private String method = "";
        private @Nullable HttpURI uri;

        @Override
        public void startRequest(String method, String target, HttpVersion version) {
            this.method = method;
            HttpURI.Mutable parsed = HttpURI.build(method, target);
            uri = parsed.getPath() == null && parsed.hasAuthority() ? parsed.path("/") : parsed;
        }

        @Override
        public void parsedHeader(HttpField field) {}

        @Override
        public boolean headerComplete() {
            return true;
        }

        @Override
        public boolean content(ByteBuffer content) {
            return true;
        }

        @Override
        public boolean contentComplete() {
            return true;
        }

        @Override
        public boolean messageComplete() {
            return true;
        }

        @Override
        public void earlyEOF() {}
    }
}
