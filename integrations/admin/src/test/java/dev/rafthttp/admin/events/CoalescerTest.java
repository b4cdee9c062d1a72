package dev.rafthttp.admin.events;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class CoalescerTest {
    private final List<String> events = new ArrayList<>();
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final Coalescer<String, Integer> coalescer = new Coalescer<>(
            1_000,
            (subject, count, total, last, time) ->
                    events.add(subject + " " + count + " of " + total + ", last " + last));

    private void add(String subject, int occurrence) {
        coalescer.add(subject, occurrence, (task, millis) -> {
            assertThat(millis).isEqualTo(1_000);
            timers.add(task);
        });
    }

    @Test
    void shouldEmitFirstOccurrenceImmediatelyAndCoalesceLaterOnes() {
        add("a", 1);
        add("a", 2);
        add("a", 3);
        add("b", 4);
        assertThat(events).containsExactly("a 1 of 1, last 1", "b 1 of 1, last 4");
        events.clear();

        timers.remove().run();

        assertThat(events).containsExactly("a 2 of 3, last 3");
    }

    @Test
    void shouldKeepTimeOfLastOccurrence() {
        List<Instant> times = new ArrayList<>();
        Coalescer<String, Integer> timed =
                new Coalescer<>(1_000, (subject, count, total, last, time) -> times.add(time));
        timed.add("a", 1, (task, millis) -> timers.add(task));
        timed.add("a", 2, (task, millis) -> timers.add(task));
        Instant occurred = Instant.now();
        await().until(() -> Instant.now().isAfter(occurred));

        timers.remove().run();

        assertThat(times).hasSize(2).allSatisfy(time -> assertThat(time).isBeforeOrEqualTo(occurred));
    }

    @Test
    void shouldEmitImmediatelyAfterIdleInterval() {
        add("a", 1);
        timers.remove().run();
        assertThat(timers).isEmpty();
        events.clear();

        add("a", 2);

        assertThat(events).containsExactly("a 1 of 2, last 2");
        assertThat(coalescer.totals()).isEqualTo(Map.of("a", 2L));
    }

    @Test
    void shouldEmitImmediatelyAfterSchedulingFailure() {
        OutOfMemoryError failure = new OutOfMemoryError("simulated");
        Coalescer.Later broken = (task, millis) -> {
            throw failure;
        };
        assertThatThrownBy(() -> coalescer.add("a", 1, broken)).isSameAs(failure);
        events.clear();

        add("a", 2);

        assertThat(events).containsExactly("a 1 of 2, last 2");
    }

    @Test
    void shouldDiscardTotalsOfForgottenSubjects() {
        add("a", 1);
        add("b", 2);

        coalescer.forget("a"::equals);

        assertThat(coalescer.totals()).isEqualTo(Map.of("b", 1L));
    }
}
