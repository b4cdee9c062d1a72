package dev.rafthttp.sidecar.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.sidecar.peers.MemberNames;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeEventsTest {
    private static final MemberId PEER = MemberId.parse("b");

    private final EventLog log = new EventLog();
    private final NodeEvents events =
            new NodeEvents(log, MemberId.parse("a"), new MemberNames(Map.of()), (task, millis) -> {});

    @Test
    void shouldIncludeMeasurementsInSlowPeerEvents() {
        events.slow(PEER, new LinkStatus(true, 1.25, 52_000_000, 2_000_000, 1));
        events.slow(PEER, new LinkStatus(false, 0.02, 3_000_000, 2_000_000, 0));

        List<EventLog.Event> reported = log.after(EventLog.Position.START).events();
        assertThat(reported).extracting(EventLog.Event::kind).containsExactly("peer-slow", "peer-recovered");
        assertThat(reported.get(0).data())
                .startsWith("{\"peer\":\"b\",\"score\":1.25,\"delayNanos\":52000000,\"baselineNanos\":2000000,"
                        + "\"lostStreams\":1,\"time\":\"");
    }
}
