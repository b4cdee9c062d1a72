package dev.rafthttp.microraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
    private final HeapBudget budget = new HeapBudget(64 << 20);

    private HeapBudget.Part started() {
        HeapBudget.Part part = budget.new Part();
        part.onStart();
        return part;
    }

    private static long admittedKib(HeapBudget.Part part) {
        return Stream.generate(() -> part.tryReserve(1 << 10, true))
                .takeWhile(Objects::nonNull)
                .count();
    }

    @Test
    void shouldLeaveEachGroupItsPartWhenAnotherHasBorrowedEverything() {
        List<HeapBudget.Part> parts = Stream.generate(this::started).limit(4).toList();

        assertThat(parts.stream().map(HeapBudgetTest::admittedKib)).containsExactly(4096L, 1024L, 1024L, 1024L);
    }

    @Test
    void shouldDivideLogAmongRunningReplicas() {
        HeapBudget.Part first = started();
        HeapBudget.Part second = started();
        assertThat(first.logBytes()).isEqualTo(4 << 20);

        second.onTermination();

        assertThat(first.logBytes()).isEqualTo(8 << 20);
    }

    @Test
    void shouldBoundWritesOfManyGroupsThatEachExceedTheirShare() {
        List<HeapBudget.Part> parts = Stream.generate(this::started).limit(500).toList();

        assertThat(parts.stream().filter(part -> part.tryReserve(1 << 20, false) != null))
                .hasSize(4);
        assertThat(parts.stream().filter(part -> part.tryReserve(1 << 20, true) != null))
                .hasSize(1);
        assertThat(parts.subList(4, 500)).allMatch(part -> part.tryReserve(8 << 10, false) != null);
    }

    @Test
    void shouldAdmitNextOversizedWriteOnceLastIsReleased() {
        HeapBudget.Part part = started();
        HeapBudget.Reservation first = part.tryReserve(5 << 20, true);
        assertThat(admittedKib(part)).isEqualTo(4096);
        assertThat(part.tryReserve(5 << 20, true)).isNull();

        first.release();

        assertThat(part.tryReserve(5 << 20, true)).isNotNull();
        first.release();
        assertThat(part.tryReserve(5 << 20, true)).isNull();
    }
}
