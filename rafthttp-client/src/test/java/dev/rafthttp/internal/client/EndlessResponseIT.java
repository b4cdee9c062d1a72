package dev.rafthttp.internal.client;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a peer whose response never pauses does not keep the client from serving other peers. */
@Tag("stress")
class EndlessResponseIT extends DialFixture {
    private static final MemberId HEALTHY = MemberId.parse("d3");

    EndlessResponseIT() throws IOException {
        super(OUTAGE_LOG);
    }

    enum Endless {
        ACKNOWLEDGEMENTS(ScriptedStream.CONTINUE + ScriptedStream.ACCEPTED, "8\r\n\0\0\0\0\0\0\0\0\r\n"),
        INTERIM_RESPONSES("", "HTTP/1.1 102 Processing\r\n\r\n"),
        ERROR_PAGE("HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n", "1\r\nx\r\n");

        private final String start;
        private final String repeated;

        Endless(String start, String repeated) {
            this.start = start;
            this.repeated = repeated;
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldAttachStreamsToHealthyPeer(Endless response) throws Exception {
        AtomicBoolean isResponding = new AtomicBoolean();
        byte[] block = ReceivedHeaders.ascii(response.repeated.repeat(100_000));
        peer.acceptStream(Lane.MSGAPP).on(ScriptedPeer.STREAM_MESSAGE, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(response.start));
            isResponding.set(true);
            while (true) {
                out.write(block);
            }
        });
        start(Transports.config().dialTimeout(NEVER).streamTimeout(NEVER), peer.url());
        await().untilTrue(isResponding);

        for (int i = 0; i < 10; i++) {
            try (ScriptedPeer healthy = ScriptedPeer.accepting()) {
                manager.addPeer(HEALTHY, List.of(healthy.url()));
                await().until(() -> manager.status().peers().stream()
                        .anyMatch(status -> status.id().equals(HEALTHY)
                                && status.lanes().get(Lane.MESSAGE).attached()));
                manager.removePeer(HEALTHY);
            }
        }
    }
}
