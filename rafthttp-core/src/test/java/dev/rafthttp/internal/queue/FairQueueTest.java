package dev.rafthttp.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class FairQueueTest extends FairQueueFixture {
    @Test
    void shouldShareBandwidthEquallyWhenMessageSizesDiffer() {
        LongStream.range(0, 30).forEach(i -> offer(1, 100_000));
        LongStream.range(0, 750).forEach(i -> offer(2, 4_000));

        assertThat(poll(4_000_000).values())
                .hasSize(2)
                .allSatisfy(bytes -> assertThat(bytes).isBetween(1_800_000L, 2_200_000L));
    }

    @Test
    void shouldNotQueueHeartbeatBehindBulkData() {
        LongStream.rangeClosed(1, 100).forEach(group -> offer(group, 50_000));
        poll(1);

        offer(HEALTHY, MessageType.MsgHeartbeat, 0);

        assertThat(poll(1)).containsOnlyKeys(HEALTHY);
    }

    @Test
    void shouldAcceptVotesWhenOtherGroupsFloodQueue() {
        flood(1, MIB);
        flood(2, MIB);
        flood(3, MIB);

        LongStream.range(4, 10_004).forEach(group -> offer(group, MessageType.MsgVote, 20));

        assertThat(dropped).extracting(Envelope::group).containsOnly(1L, 2L, 3L);
    }

    @Test
    void shouldLimitMessagesPerFlow() {
        assertThat(flood(1, 1)).isEqualTo(4096);
        assertThat(offer(1, MessageType.MsgHeartbeat, 1)).isTrue();
    }

    @Test
    void shouldDropNewestMessageOfLargestBacklogWhenFull() {
        offer(5, 1000);
        offer(5, 1000);
        LongStream.range(0, 39).forEach(i -> offer(1, 100_000));
        LongStream.range(0, 44).forEach(i -> offer(2 + i % 2, 100_000));
        assertThat(dropped).isEmpty();

        assertThat(offer(4, 100_000)).isTrue();

        assertThat(dropped).extracting(Envelope::group).containsOnly(1L);
        assertThat(dropped.get(0).message().getIndex()).isEqualTo(40);
    }

    @Test
    void shouldDropFromOldBacklogsFirst() {
        LongStream.range(0, 10_000).forEach(i -> offer(1 + i / 2, 500));
        nanos += Duration.ofSeconds(2).toNanos();

        LongStream.range(0, 3).forEach(i -> offer(HEALTHY, MIB));

        assertThat(dropped).extracting(Envelope::group).isNotEmpty().doesNotContain(HEALTHY);
    }

    @Test
    void shouldNotDropLargeMessageQueuedBehindSmallOnes() {
        LongStream.rangeClosed(1, 100).forEach(group -> offer(group, 50_000));
        offer(HEALTHY, MIB);
        for (long group = 101; group <= 300; group++) {
            nanos += 100_000;
            offer(group, 50_000);
        }

        assertThat(dropped).extracting(Envelope::group).isNotEmpty().doesNotContain(HEALTHY);
    }

    @Test
    void shouldRestoreBandwidthShareAfterDropsStop() {
        flood(1, 1_000);
        poll(Long.MAX_VALUE);
        LongStream.range(0, 600).forEach(i -> offer(1 + i % 2, 10_000));
        assertThat(poll(900_000).get(1L)).isBetween(80_000L, 130_000L);

        nanos += Duration.ofSeconds(2).toNanos();
        offer(1, 10_000);

        assertThat(poll(2_000_000).get(1L)).isBetween(900_000L, 1_100_000L);
    }

    @Test
    void shouldAcceptMessagesAgainAfterGroupStopsFlooding() {
        flood(HEALTHY, MIB);
        poll(Long.MAX_VALUE);
        boolean isAdmitted = false;

        for (int probe = 0; probe < 15; probe++) {
            LongStream.range(0, 1500).forEach(i -> offer(1 + i % 100, 100_000));
            isAdmitted = offer(HEALTHY, MIB);
            poll(2 * MIB);
            nanos += Duration.ofMillis(100).toNanos();
        }

        assertThat(isAdmitted).isTrue();
    }

    @Test
    void shouldDeprioritizeStalledGroups() {
        LongStream.rangeClosed(1, 5000).forEach(group -> offer(group, 1000));
        offer(HEALTHY, MIB);

        LongStream.rangeClosed(1, 5000).forEach(group -> queue.markStalled(new Flow.Key(2, group, true)));

        assertThat(poll(10_000)).containsKey(HEALTHY);
    }

    @Test
    void shouldPrioritizeOverloadedGroupOverStalledGroups() {
        LongStream.range(0, 400).forEach(i -> offer(1 + i % 100, 10_000));
        LongStream.rangeClosed(1, 100).forEach(group -> queue.markStalled(new Flow.Key(2, group, true)));
        flood(HEALTHY, 500);

        assertThat(poll(2 * MIB).get(HEALTHY)).isGreaterThan(3L * MIB / 2);
    }
}
