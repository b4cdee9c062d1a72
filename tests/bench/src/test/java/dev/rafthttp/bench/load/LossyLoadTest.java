package dev.rafthttp.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.load.LossyLoad.Outcome;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LossyLoadTest {
    private static final long SHORT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LossyLoad load = new LossyLoad(1_000, 128);
    private int lost;

    /** Delivers a message at once, or loses it. */
    private final class Leaking implements Link {
        private final int lostOfTen;
        private int sent;

        Leaking(int lostOfTen) {
            this.lostOfTen = lostOfTen;
        }

        @Override
        public void send(Message message) {
            if (sent++ % 10 < lostOfTen) {
                lost++;
            } else {
                load.arrived(message);
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    @Test
    void shouldLoseNothingWhenAllArrive() {
        Outcome outcome = load.paced(new Leaking(0), SHORT_NANOS);

        assertThat(outcome.lost()).isZero();
        assertThat(outcome.perSecond()).isPositive();
        assertThat(outcome.p99Nanos()).isPositive();
    }

    @Test
    void shouldCountWhatIsLostAndGoOn() {
        Link link = new Leaking(3);

        Outcome paced = load.paced(link, SHORT_NANOS);
        assertThat(paced.lost()).isEqualTo(lost).isPositive();

        lost = 0;
        Outcome full = load.full(link, 10, SHORT_NANOS);
        assertThat(full.lost()).isEqualTo(lost).isPositive();
    }
}
