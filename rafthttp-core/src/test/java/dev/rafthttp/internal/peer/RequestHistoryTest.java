package dev.rafthttp.internal.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.testkit.Seed;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RequestHistoryTest {
    private static final MemberId SENDER = new MemberId(1);

    private final RequestHistory<String> history = new RequestHistory<>("unknown");

    /** Records a request. Returns "new" if it has not been seen before, and the original response otherwise. */
    private String receive(String instance, long sequence) {
        return history.putIfAbsent(
                        new RequestHistory.RequestId(SENDER, instance, sequence),
                        CompletableFuture.completedStage("response " + sequence))
                .map(original -> original.toCompletableFuture().join())
                .orElse("new");
    }

    @Test
    void shouldReturnOriginalResponseWhenRequestIsRepeated() {
        assertThat(List.of(receive("a", 7), receive("a", 3), receive("a", 7), receive("a", 3), receive("b", 7)))
                .containsExactly("new", "new", "response 7", "response 3", "new");
    }

    @Test
    void shouldTrackFewSendersInRelay() {
        RequestHistory<String> small = RequestHistory.forRelay("unknown", () -> 2);
        CompletionStage<String> response = CompletableFuture.completedStage("response");
        for (int instance = 0; instance <= 20; instance++) {
            small.putIfAbsent(new RequestHistory.RequestId(SENDER, "i" + instance, 1), response);
        }

        assertThat(small.putIfAbsent(new RequestHistory.RequestId(SENDER, "i1", 1), response))
                .isPresent();
        assertThat(small.putIfAbsent(new RequestHistory.RequestId(SENDER, "i0", 1), response))
                .isEmpty();
    }

    @Test
    void shouldDetectDuplicateRequestAfterResponseIsEvicted() {
        LongStream.rangeClosed(0, RequestHistory.MAX_RESPONSES).forEach(sequence -> receive("a", sequence));

        assertThat(receive("a", 0)).isEqualTo("unknown");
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

            assertThat(receive("a", sequence).equals("new"))
                    .as("number %d", sequence)
                    .isEqualTo(isNew);
        }
    }

    @Test
    void shouldNotEvictActiveSender() {
        receive("a", 1);
        for (int i = 0; i < 2 * RequestHistory.MAX_SENDERS; i++) {
            receive("other-" + i, 1);

            assertThat(receive("a", 1)).isEqualTo("response 1");
        }
    }
}
