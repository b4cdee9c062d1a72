package dev.rafthttp.internal.server.connector;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SnapshotSlotsTest {
    private static final Optional<MemberId> NAMELESS = Optional.empty();

    private final AtomicLong nanos = new AtomicLong();
    private final SnapshotSlots slots = new SnapshotSlots(nanos::get);

    private static Optional<MemberId> peer(int id) {
        return Optional.of(new MemberId(id));
    }

    private void assertRefused(Optional<MemberId> peer, String why) {
        assertThat(slots.take(peer).orElseThrow()).contains(why);
    }

    @Test
    void shouldLeaveSlotsToOthersWhenOneSenderHasAllOfItsOwn() {
        for (int i = 0; i < SnapshotSlots.PER_SENDER; i++) {
            assertThat(slots.take(NAMELESS)).isEmpty();
        }

        assertRefused(NAMELESS, "8 snapshots are being received from senders without a name already");
        assertThat(slots.take(peer(1))).isEmpty();
        slots.free(NAMELESS);
        assertThat(slots.take(NAMELESS)).isEmpty();
    }

    @Test
    void shouldAdmitOnlyTheFirstOfASenderWhenAllSlotsAreTaken() {
        for (int i = 0; i < SnapshotSlots.ALL; i++) {
            assertThat(slots.take(peer(1 + i / SnapshotSlots.PER_SENDER))).isEmpty();
        }

        assertThat(slots.take(peer(100))).isEmpty();
        assertRefused(peer(100), "32 snapshots are being received already");
    }

    @Test
    void shouldRefuseASenderThatBeginsTooOften() {
        for (int i = 0; i < SnapshotSlots.IN_A_ROW; i++) {
            assertThat(slots.take(peer(1))).isEmpty();
            slots.free(peer(1));
        }
        assertRefused(peer(1), "more than one snapshot per second comes from peer 1");

        nanos.addAndGet(SnapshotSlots.INTERVAL_NANOS);
        assertThat(slots.take(peer(1))).isEmpty();
        slots.free(peer(1));
        assertRefused(peer(1), "more than one");
    }
}
