package dev.rafthttp.bench.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.bench.load.MsgApps;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that every transport delivers messages unchanged, so that the benchmarks compare equal work. */
@Tag("bench")
class LinkIT {
    @ParameterizedTest
    @CsvSource({"RAFTHTTP, false", "RAFTHTTP, true", "GRPC, false", "GRPC, true"})
    void shouldDeliverMessagesUnchangedAndInOrder(Carrier carrier, boolean hasTls) {
        Queue<Message> received = new ConcurrentLinkedQueue<>();
        List<Message> sent = new ArrayList<>();
        try (Link link = carrier.open(received::add, hasTls)) {
            for (int size : new int[] {8, 128, 100_000}) {
                MsgApps messages = new MsgApps(Link.RECEIVER, 3, size);
                for (int i = 0; i < 20; i++) {
                    Message message = messages.next(i);
                    sent.add(message);
                    link.send(message);
                }
            }
            link.flush();
            await().until(() -> received.size() == sent.size());
            Message heartbeat = MsgApps.heartbeat(7);
            sent.add(heartbeat);
            link.send(heartbeat);
            await().until(() -> received.size() == sent.size());
        }

        assertThat(received).containsExactlyElementsOf(sent);
    }
}
