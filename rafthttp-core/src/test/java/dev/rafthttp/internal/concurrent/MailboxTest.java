package dev.rafthttp.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ManualExecutor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MailboxTest {
    private final ManualExecutor executor = new ManualExecutor();
    private final Mailbox mailbox = new Mailbox(executor);
    private final List<Integer> ran = new ArrayList<>();

    @Test
    void shouldRunNestedEventsAfterCurrentEvent() {
        mailbox.execute(() -> {
            mailbox.execute(() -> ran.add(2));
            mailbox.executeLater(() -> ran.add(3));
            ran.add(1);
        });

        assertThat(ran).containsExactly(1, 2, 3);
        assertThat(executor.pending()).isZero();
    }

    @Test
    void shouldPreserveOrderWhenEventIsDeferred() {
        mailbox.executeLater(() -> ran.add(1));
        mailbox.execute(() -> ran.add(2));
        assertThat(ran).isEmpty();

        executor.runAll();
        assertThat(ran).containsExactly(1, 2);
    }

    @Test
    void shouldContinueOnExecutorWhenTurnLimitIsReached() {
        mailbox.execute(() -> {
            for (int i = 0; i < Mailbox.EVENTS_PER_RUN; i++) {
                mailbox.execute(() -> ran.add(0));
            }
        });
        assertThat(ran).hasSize(Mailbox.EVENTS_PER_RUN - 1);

        executor.runAll();
        assertThat(ran).hasSize(Mailbox.EVENTS_PER_RUN);
    }

    @Test
    void shouldContinueOnExecutorWhenEventYieldsThread() {
        mailbox.execute(() -> {
            mailbox.execute(() -> ran.add(1));
            mailbox.yieldThread();
        });
        assertThat(ran).isEmpty();

        executor.runAll();
        assertThat(ran).containsExactly(1);
    }

    @Test
    @ExpectedErrors("IllegalStateException: broken")
    void shouldLogAndContinueWhenEventThrows() {
        try (LogLines log = LogLines.of(Mailbox.class)) {
            mailbox.execute(() -> {
                mailbox.execute(() -> ran.add(1));
                throw new IllegalStateException("broken");
            });

            assertThat(ran).containsExactly(1);
            assertThat(log.all()).hasSize(1);
        }
    }
}
