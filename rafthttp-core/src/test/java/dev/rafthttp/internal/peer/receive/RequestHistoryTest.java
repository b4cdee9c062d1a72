package dev.rafthttp.internal.peer.receive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.testkit.Seed;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RequestHistoryTest {
    private static final MemberId SENDER = new MemberId(1);

    private static final int MAX_SENDERS = RequestHistory.SPARE_SENDERS + 4;

    private final RequestHistory history = new RequestHistory(() -> 2);

    private boolean isNew(String process, long sequence) {
        return history.add(SENDER, new RequestId(process, sequence));
    }

    @Test
    void shouldDetectRepeatedRequestOfSameProcess() {
        assertThat(List.of(isNew("a", 7), isNew("a", 3), isNew("a", 7), isNew("a", 3), isNew("b", 7)))
                .containsExactly(true, true, false, false, true);
    }

    @Test
    void shouldEvictLeastRecentlyActiveSender() {
        for (int process = 0; process <= MAX_SENDERS; process++) {
            isNew("p" + process, 1);
        }

        assertThat(isNew("p1", 1)).isFalse();
        assertThat(isNew("p0", 1)).isTrue();
    }

    @Test
    void shouldAcceptOnlyUnseenSequenceNumbersWithinWindow() {
        SplittableRandom random = new SplittableRandom(Seed.or(1));
        Set<Long> seen = new HashSet<>();
        long highest = 0;
        for (int i = 0; i < 200_000; i++) {
            int spread = random.nextInt(200) == 0 ? 2 * RequestHistory.WINDOW : 8;
            long sequence = Math.max(0, highest + random.nextInt(-spread, spread));
            highest = Math.max(highest, sequence);
            boolean isNew = highest - sequence < RequestHistory.WINDOW && seen.add(sequence);

            assertThat(isNew("a", sequence)).as("number %d", sequence).isEqualTo(isNew);
        }
    }

    @Test
    void shouldNotEvictActiveSender() {
        isNew("a", 1);
        for (int i = 0; i < 2 * MAX_SENDERS; i++) {
            isNew("other-" + i, 1);

            assertThat(isNew("a", 1)).isFalse();
        }
    }
}
