package dev.rafthttp.sidecar.events;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.events.EventPages;
import dev.rafthttp.admin.member.NodeEvents;
import dev.rafthttp.admin.member.SendFailures;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.peers.MemberNames;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class NodeEventRetentionTest {
    private static final MemberId B = MemberId.parse("b");
    private static final MemberId C = MemberId.parse("c");

    private final EventLog log = new EventLog();
    private final NodeEvents events =
            new NodeEvents(log, MemberId.parse("a"), MemberId::toString, (task, millis) -> {});
    private final SnapshotEvents snapshots = new SnapshotEvents(
            log,
            new RaftObserver(Optional.empty()),
            MemberId.parse("a"),
            new MemberNames(Map.of()),
            new SendFailures(() -> 0));
    private final String begin = log.id(EventLog.Position.START);

    @Test
    void shouldRetainOtherEventsDuringLongOutage() {
        begin(C, 0).end("disk full");
        events.active(B, false);
        for (int second = 0; second < 10_000; second++) {
            events.unreachable(B);
            events.unreachable(C);
        }

        assertThat(names(pages(begin)))
                .containsExactly("run", "snapshot-progress", "peer-inactive", "unreachable", "unreachable");
    }

    @Test
    void shouldRetainSnapshotEventsWhenPeerFlaps() {
        begin(C, 0).end("disk full");
        for (int time = 0; time < 3 * EventLog.CAPACITY; time++) {
            events.active(B, time % 2 == 0);
        }

        String page = pages(begin);

        assertThat(names(page).subList(0, 3)).containsExactly("run", "missed", "snapshot-progress");
        assertThat(page).contains("{\"events\":" + 2 * EventLog.CAPACITY + "}");
        assertThat(names(page)).hasSize(3 + EventLog.CAPACITY);
    }

    @Test
    void shouldCountOnlyUnseenEventsAsMissed() {
        for (int time = 0; time < EventLog.CAPACITY + 10; time++) {
            events.unreachable(B);
            events.active(B, time % 2 == 0);
        }
        EventLog.Position seen = new EventLog.Position(8, 4);

        assertThat(pages(log.id(seen))).contains("event: missed\ndata: {\"events\":6}");
        assertThat(pages(log.id(new EventLog.Position(20, 10)))).doesNotContain("missed");
    }

    @Test
    void shouldReturnOnlyUnseenEvents() {
        events.active(B, true);
        EventPages reader = log.pages(null);
        String first = text(reader);
        events.unreachable(B);
        events.unreachable(B);

        String second = text(reader);

        assertThat(names(first)).containsExactly("run");
        assertThat(names(second)).containsExactly("unreachable");
        assertThat(text(reader)).isEmpty();
    }

    @Test
    void shouldReplaceSnapshotProgressWithFinalEvent() {
        SnapshotEvents.Sending first = begin(B, 0);
        begin(C, 0);
        first.end("");

        String page = pages(begin);

        assertThat(names(page)).containsExactly("run", "snapshot-progress", "snapshot-progress");
        assertThat(page.indexOf("sending")).isLessThan(page.indexOf("finished"));
    }

    @Test
    void shouldDeliverNewEventsWhenLastEventIdIsInFuture() {
        events.active(B, true);
        EventPages reader = log.pages(log.id(new EventLog.Position(1_000, 1_000)));
        assertThat(names(text(reader))).containsExactly("run");

        events.active(B, false);

        assertThat(names(text(reader))).containsExactly("peer-inactive");
    }

    @Test
    void shouldRejectMalformedLastEventId() {
        for (String invalid : List.of("", "seven", "1a-77", begin + "-", "99999999999999999999-1-1")) {
            assertThatThrownBy(() -> log.pages(invalid))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("Last-Event-ID " + invalid + ": expected");
        }
    }

    private SnapshotEvents.Sending begin(MemberId peer, long group) {
        return snapshots.begin(new Envelope(peer, group, Message.getDefaultInstance()), 1);
    }

    private String pages(String lastId) {
        return text(log.pages(lastId));
    }

    private static String text(EventPages pages) {
        StringBuilder text = new StringBuilder();
        for (byte[] page = pages.next(); page.length > 0; page = pages.next()) {
            text.append(new String(page, StandardCharsets.UTF_8));
        }
        return text.toString();
    }

    private static List<String> names(String page) {
        return Pattern.compile("^event: (.*)$", Pattern.MULTILINE)
                .matcher(page)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
