package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.Transports.config;

import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;

/** A transport that dials a scripted peer, what it reports to Raft, and what one of its classes logs. */
abstract class DialFixture {
    /** Long enough that no test sees a second dial after a refusal that is retried slowly. */
    static final Duration NEVER = Duration.ofMinutes(10);

    static final String OUTAGE_LOG = "dev.rafthttp.internal.stats.OutageLog";

    final Reports reports = new Reports();
    final LogLines log;
    final ScriptedPeer peer;
    PeerManager manager = new SendingTransport(config().build(), reports);

    DialFixture(Class<?> logging) throws IOException {
        this(logging.getName());
    }

    DialFixture(String logger) throws IOException {
        log = LogLines.named(logger);
        peer = ScriptedPeer.listening();
    }

    @AfterEach
    void close() {
        manager.close();
        peer.close();
        log.close();
    }

    /** Starts the transport, whose peer is at these URLs. */
    void start(TestConfig config, URI... urls) {
        manager = Transports.started(config, reports, urls);
    }

    /** A refusal in the words and headers of etcd 3.4.23, whose bodies end with a newline. */
    static String refusal(String status, String body) {
        String line = body.isEmpty() ? "" : body + "\n";
        String cluster = body.equals("cluster ID mismatch") ? "dead" : "c1";
        return "HTTP/1.1 " + status + "\r\nContent-Type: text/plain; charset=utf-8\r\n"
                + "X-Content-Type-Options: nosniff\r\nX-Etcd-Cluster-Id: " + cluster
                + "\r\nX-Server-Version: 3.4.23\r\n"
                + "Content-Length: " + line.length() + "\r\n\r\n" + line;
    }
}
