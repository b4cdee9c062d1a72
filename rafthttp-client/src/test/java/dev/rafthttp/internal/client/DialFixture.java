package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.Transports.config;

import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;

/**
 * Base class for tests that dial a scripted peer. Records the calls to the Raft callback and the output of one logger.
 */
abstract class DialFixture {
    /** A redial delay long enough that no test sees a retry after a permanent rejection. */
    static final Duration NEVER = Duration.ofMinutes(10);

    static final String OUTAGE_LOG = "dev.rafthttp.internal.health.OutageLog";

    final Reports reports = new Reports();
    final LogLines log;
    final ScriptedPeer peer;
    final PeerManagers managers = new PeerManagers();
    PeerManager manager;

    DialFixture(Class<?> logging) throws IOException {
        this(logging.getName());
    }

    DialFixture(String logger) throws IOException {
        log = LogLines.named(logger);
        peer = ScriptedPeer.listening();
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
        log.close();
    }

    /** Starts the transport with one peer at the given URLs. */
    void start(TestConfig config, URI... urls) {
        manager = managers.started(config, reports, urls);
    }

    /** Returns an error response formatted like those of etcd 3.4.23, including the trailing newline. */
    static String refusal(String status, String body) {
        String line = body.isEmpty() ? "" : body + "\n";
        String cluster = body.equals("cluster ID mismatch") ? "dead" : "c1";
        return "HTTP/1.1 " + status + "\r\nContent-Type: text/plain; charset=utf-8\r\n"
                + "X-Content-Type-Options: nosniff\r\nX-Etcd-Cluster-Id: " + cluster
                + "\r\nX-Server-Version: 3.4.23\r\n"
                + "Content-Length: " + line.length() + "\r\n\r\n" + line;
    }
}
