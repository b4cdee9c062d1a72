package dev.rafthttp.metrics.export;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MicrometerMetricsTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final PeerListener b =
            Statuses.start(MicrometerMetrics.in(registry, MemberId.parse("a")), MemberId.parse("b"));

    @Test
    void shouldExportCountersGaugesAndTimers() {
        b.sent(Lane.MSGAPP, MessageType.MsgApp, 1, 100);
        b.sent(Lane.MSGAPP, MessageType.MsgApp, 1, 50);
        b.onEvent(Statuses.drop(Direction.OUTBOUND, Lane.MESSAGE, MessageType.MsgProp, DropReason.QUEUE_FULL));
        b.onEvent(new PeerEvent.RoundTrip(Lane.MESSAGE, 3_000_000));

        assertThat(registry.get("rafthttp_sent_messages")
                        .tags("local", "a", "peer", "b", "lane", "msgapp", "type", "MsgApp")
                        .functionCounter()
                        .count())
                .isEqualTo(2);
        assertThat(registry.get("rafthttp_dropped_messages")
                        .tags("reason", "queue_full", "direction", "to")
                        .functionCounter()
                        .count())
                .isEqualTo(1);
        assertThat(registry.get("rafthttp_queued_messages")
                        .tags("lane", "message")
                        .gauge()
                        .value())
                .isEqualTo(3);
        assertThat(registry.get("rafthttp_sent_compact_frames")
                        .functionCounter()
                        .count())
                .isEqualTo(9);
        assertThat(registry.get("rafthttp_sent_full_frames").functionCounter().count())
                .isEqualTo(1);
        assertThat(registry.get("rafthttp_round_trip")
                        .tags("lane", "message")
                        .functionTimer()
                        .totalTime(TimeUnit.MILLISECONDS))
                .isEqualTo(3);
    }

    @Test
    void shouldRemoveMetersWhenPeerIsRemoved() {
        b.sent(Lane.MSGAPP, MessageType.MsgApp, 1, 100);
        assertThat(registry.getMeters()).isNotEmpty();

        b.onEvent(new PeerEvent.Closed());

        assertThat(registry.getMeters())
                .extracting(meter -> meter.getId().getTag("peer"))
                .isEmpty();
    }
}
