package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.resilience.MisbehavingGroups.Behavior;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that a misbehaving group does not affect other groups, in a JVM with a limited heap. */
@Timeout(300)
class GroupIsolationIT {
    @ParameterizedTest
    @EnumSource
    void shouldIsolateHealthyGroupsWithSmallHeap(Behavior behavior) {
        run(behavior, 100, "128m");
    }

    static Stream<Arguments> sizes() {
        return Stream.of(Behavior.values())
                .flatMap(behavior -> Stream.of(1, 100, 5_000)
                        .flatMap(groups -> Stream.of("128m", "1g").map(heap -> Arguments.of(behavior, groups, heap))));
    }

    @Tag("nodes")
    @ParameterizedTest(name = "{0}: {1} groups, heap of {2}")
    @MethodSource("sizes")
    void shouldIsolateHealthyGroups(Behavior behavior, int groups, String heap) {
        run(behavior, groups, heap);
    }

    private static void run(Behavior behavior, int groups, String heap) {
        List<String> options = List.of("-Xmx" + heap, "-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError");
        Command.Result result = Jvm.main(options, MisbehavingGroups.class, List.of(behavior.name(), "" + groups))
                .timeout(Duration.ofMinutes(4))
                .run();

        assertThat(result.status()).as(result.output()).isZero();
    }
}
