package dev.rafthttp.internal.server.connector;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SnapshotSlotsTest {
    private static final Optional<MemberId> ANONYMOUS = Optional.empty();

    private final SnapshotSlots slots = new SnapshotSlots();

    private static Optional<MemberId> peer(int id) {
        return Optional.of(new MemberId(id));
    }

    private void assertRejected(Optional<MemberId> peer, String why) {
        assertThat(slots.acquire(peer).orElseThrow()).contains(why);
    }

    @Test
    void shouldAdmitOtherSendersWhenOneReachesLimit() {
        for (int i = 0; i < SnapshotSlots.PER_SENDER; i++) {
            assertThat(slots.acquire(ANONYMOUS)).isEmpty();
        }

        assertRejected(ANONYMOUS, "limit of 8 concurrent snapshots reached for anonymous senders");
        assertThat(slots.acquire(peer(1))).isEmpty();
        slots.release(ANONYMOUS);
        assertThat(slots.acquire(ANONYMOUS)).isEmpty();
    }

    @Test
    void shouldAdmitOneSnapshotPerSenderWhenAllSlotsAreUsed() {
        for (int i = 0; i < SnapshotSlots.MAX_TOTAL; i++) {
            assertThat(slots.acquire(peer(1 + i / SnapshotSlots.PER_SENDER))).isEmpty();
        }

        assertThat(slots.acquire(peer(100))).isEmpty();
        assertRejected(peer(100), "limit of 32 concurrent snapshots reached");
    }
}
