package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that the relay preserves versions and rejections when member b requests a stream from member a. */
class RelayedStreamIT {
    private final ScriptedOrigin a = new ScriptedOrigin();
    private final URI frontend = Relays.freeUrl();
    private final Relay relay = new Relay(Relays.options(
            Relays.member(Relays.A, frontend, a.url()), Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl())));

    @BeforeEach
    void start() {
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        a.close();
    }

    private RawConnection requestStream(String version) {
        return RawConnection.to(frontend)
                .send("GET /raft/stream/message/b HTTP/1.1\nHost: a\nX-Server-From: b\nX-Server-Version: " + version
                        + "\nX-Min-Cluster-Version: 3.0.0\nX-Etcd-Cluster-ID: cafe\nX-Raft-To: a\n\n");
    }

    @Test
    void shouldForwardVersionsInBothDirections() {
        try (RawConnection b = requestStream("3.5.30");
                RawConnection responding = a.accept()) {
            assertThat(responding.headers()).contains("X-Server-From: b\n", "X-Server-Version: 3.5.30\n");
            responding.send("HTTP/1.1 200 OK\nX-Etcd-Cluster-ID: cafe\nX-Server-Version: 3.4.23\nTransfer-Encoding:"
                    + " chunked\n\n");

            assertThat(b.headers()).startsWith("HTTP/1.1 200 OK\n").contains("X-Server-Version: 3.4.23\n");
        }
    }

    @Test
    void shouldForwardNewVersionAfterUpgrade() {
        for (String version : new String[] {"3.5.30", "3.6.16"}) {
            try (RawConnection b = requestStream(version);
                    RawConnection responding = a.accept()) {
                assertThat(responding.headers()).contains("X-Server-Version: " + version + "\n");
                // Prevent the relay from reusing this connection, which is about to close.
                responding.send("HTTP/1.1 404 Not Found\nConnection: close\nContent-Length: 0\n\n");
                b.headers();
            }
        }
    }

    @Test
    void shouldForwardRejectionVerbatim() {
        String body = "error sender not found\n";
        try (RawConnection b = requestStream("3.6.16");
                RawConnection responding = a.accept()) {
            responding.headers();
            responding
                    .send("HTTP/1.1 404 Not Found\nContent-Type: text/plain; charset=utf-8\nX-Twice: 1\nX-Twice: 2\n"
                            + "X-Etcd-Cluster-Id: cafe\nX-Server-Version: 3.7.3\nDate: then\nConnection:"
                            + " close\nContent-Length: "
                            + body.length() + "\n\n")
                    .send(body.getBytes(StandardCharsets.US_ASCII));

            String headers = b.headers();
            assertThat(headers).startsWith("HTTP/1.1 404 Not Found\n");
            assertThat(headers.toLowerCase(Locale.ROOT).lines().skip(1))
                    .containsExactlyInAnyOrder(
                            // The servlet container omits the space after the semicolon.
                            "content-type: text/plain;charset=utf-8",
                            "x-twice: 1",
                            "x-twice: 2",
                            "x-etcd-cluster-id: cafe",
                            "x-server-version: 3.7.3",
                            "date: then",
                            "content-length: " + body.length(),
                            "");
            assertThat(b.text(body.length())).isEqualTo(body);
        }
    }

    @ParameterizedTest
    @CsvSource({"3.x, 3.6.0", "v3.8.0, 3.8.0"})
    void shouldSanitizeVersionInRejection(String version, String passed) {
        try (RawConnection b = requestStream("3.6.16");
                RawConnection responding = a.accept()) {
            responding.headers();
            responding.send("HTTP/1.1 404 Not Found\nX-Etcd-Cluster-ID: cafe\nX-Server-Version: " + version
                    + "\nContent-Length: 0\n\n");

            assertThat(b.headers())
                    .startsWith("HTTP/1.1 404 ")
                    .doesNotContain(version)
                    .contains("X-Server-Version: " + passed + "\n");
        }
    }
}
