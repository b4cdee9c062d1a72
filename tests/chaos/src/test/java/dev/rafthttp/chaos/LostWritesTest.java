package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.AcknowledgedWrites;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests lost-write detection, which a correctly working cluster never triggers. */
class LostWritesTest {
    private final AcknowledgedWrites written = new AcknowledgedWrites();

    @BeforeEach
    void write() {
        written.add("a", "1");
        written.add("b", "2");
    }

    @Test
    void shouldCountMissingOrChangedWriteAsLost() {
        assertThat(written.missingFrom(Map.of("a", "1", "b", "2", "c", "3"))).isEmpty();
        assertThat(written.missingFrom(Map.of("a", "other"))).containsExactly("a", "b");
    }

    @Test
    void shouldCountAllWritesAsLostWhenReplicasDiffer() {
        assertThat(Step.lost(written, Optional.empty())).isEqualTo(2);
    }
}
