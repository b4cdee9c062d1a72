package dev.rafthttp.sidecar.session;

import static dev.rafthttp.internal.jetty.SharedBufferPool.MAX_BUFFER_BYTES;
import static dev.rafthttp.sidecar.session.TransferBuffers.LARGE_BYTES;
import static dev.rafthttp.sidecar.session.TransferBuffers.MAX_LARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.sidecar.session.TransferBuffers.Loan;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TransferBuffersTest {
    private final MemoryBudget budget = new MemoryBudget(16 << 20);
    private final TransferBuffers buffers = new TransferBuffers(budget);

    private int capacityFor(long bytes) {
        Loan loan = buffers.lend(bytes);
        int capacity = loan.buffer().capacity();
        loan.close();
        return capacity;
    }

    @Test
    void shouldChargeLimitedNumberOfLargeBuffersWhileTheyAreLent() {
        List<Loan> loans = Stream.generate(() -> buffers.lend(Long.MAX_VALUE))
                .limit(MAX_LARGE)
                .toList();

        assertThat(budget.usedBytes()).isEqualTo((long) MAX_LARGE * LARGE_BYTES);
        assertThat(capacityFor(Long.MAX_VALUE)).isEqualTo(MAX_BUFFER_BYTES);

        loans.forEach(Loan::close);
        assertThat(budget.usedBytes()).isZero();
        assertThat(capacityFor(Long.MAX_VALUE)).isEqualTo(LARGE_BYTES);
    }

    @Test
    void shouldLendOrdinaryBufferWhenDataIsSmallOrMessagesNeedTheBudget() {
        assertThat(capacityFor(MAX_BUFFER_BYTES)).isEqualTo(MAX_BUFFER_BYTES);

        budget.charge(budget.maxBytes() / 2);

        assertThat(capacityFor(Long.MAX_VALUE)).isEqualTo(MAX_BUFFER_BYTES);
    }
}
