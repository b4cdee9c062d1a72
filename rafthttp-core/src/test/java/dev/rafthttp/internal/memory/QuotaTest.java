package dev.rafthttp.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.error.MemoryLimitException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QuotaTest {
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(16 * MIB);
    private final Quota peer = budget.requests().newShare(new MemberId(2));
    private final Quota unauthenticated = budget.unauthenticatedRequests();

    @Test
    void shouldChargeOnlyBytesAboveFreeAllowance() {
        Quota.Charge charge = peer.open();
        charge.reserve(Quota.MEMBER_FREE_BYTES);
        assertThat(budget.usedBytes()).isZero();

        charge.reserve(Quota.MEMBER_FREE_BYTES + 2 * Quota.FREE_BYTES);
        assertThat(budget.usedBytes()).isEqualTo(2 * Quota.FREE_BYTES);

        charge.release();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldLeaveMemoryForPeersWhenUnauthenticatedQuotaIsFull() {
        unauthenticated.open().reserve(MessageSize.maxHeapBytes(budget.maxMessageBytes()));

        assertThatThrownBy(() -> unauthenticated.open().reserve(MIB))
                .isInstanceOf(MemoryLimitException.class)
                .hasMessage("memory limit exceeded: cannot reserve 1 MiB (unauthenticated requests use 8.1 MiB of"
                        + " 8.1 MiB)");
        peer.open().reserve(4 * MIB);
    }

    @Test
    void shouldChargeNothingWhenBudgetRejectsReservation() {
        budget.charge(15 * MIB);

        assertThatThrownBy(() -> peer.open().reserve(2 * MIB)).hasMessageContaining("15 MiB of 16 MiB in use");

        assertThat(peer.usedBytes()).isZero();
        assertThat(budget.requests().usedBytes()).isZero();
    }

    @Test
    void shouldCheckDeclaredLengthWithoutReserving() {
        Quota.Charge charge = peer.open();
        charge.expect(-1);
        charge.expect(8 * MIB);

        assertThat(budget.usedBytes()).isZero();
        assertThatThrownBy(() -> charge.expect(9 * MIB)).hasMessageContaining("requests from peer 2 use 0 B");
    }

    @Test
    void shouldAllowTinyRequestWhenUnauthenticatedQuotaIsFull() {
        assertThatThrownBy(() -> IntStream.range(0, 1_000)
                        .forEach(post -> unauthenticated.open().reserve(60_000)))
                .isInstanceOf(MemoryLimitException.class);

        unauthenticated.open().reserve(1_000);
    }

    @Test
    void shouldNotLeakWhenClosedDuringReservation() {
        for (int round = 0; round < 2_000; round++) {
            Quota.Charge charge = peer.open();
            CompletableFuture<Void> closing = CompletableFuture.runAsync(charge::close, ForkJoinPool.commonPool());
            IntStream.range(2, 9).forEach(units -> charge.reserve((long) units * Quota.FREE_BYTES));
            closing.join();

            assertThat(budget.usedBytes()).isZero();
        }
    }
}
