package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.fixture.TestMember;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests two processes that both use the ID of member 2. */
class TwoProcessesIT {
    private static final List<Lane> LANES = List.of(Lane.MSGAPP, Lane.MESSAGE);

    private final LogLines rejections = LogLines.named("dev.rafthttp.internal.server.Rejections");
    private final LogLines outages = LogLines.named("dev.rafthttp.internal.health.OutageLog");
    private final TestMember first = new TestMember(1, (lane, message) -> {});
    // Two processes for member 2 with the same host and advertised URL.
    private final TestMember one = second("http://10.0.0.2:2380");
    private final TestMember other = second("http://10.0.0.2:2380");

    private static TestMember second(String url) {
        return new TestMember(
                2,
                (lane, message) -> {},
                // A long timeout ensures that every post receives a response.
                builder -> builder.advertisedUrls(List.of(URI.create(url))).unreachableTimeout(Duration.ofSeconds(20)));
    }

    @AfterEach
    void close() {
        first.close();
        one.close();
        other.close();
        rejections.close();
        outages.close();
    }

    private boolean hasAll(TestMember member) {
        return LANES.stream().allMatch(lane -> member.isAttached(first.id(), lane));
    }

    private boolean hasNone(TestMember member) {
        return LANES.stream().noneMatch(lane -> member.isAttached(first.id(), lane));
    }

    @Test
    void shouldAcceptOneProcessAndLogBothWhenIdIsDuplicated() {
        first.addPeer(one, one.url());
        one.addPeer(first, first.url());
        other.addPeer(first, first.url());

        // After its first probe, member 1 accepts only the process that listens at the peer's URL.
        await().atMost(Duration.ofMinutes(1)).during(Duration.ofSeconds(2)).until(() -> hasAll(one) && hasNone(other));

        assertBothLogged();
        assertThat(posted(one)).isEqualTo("delivered");
        // Once a process's stream has been rejected, its posts are rejected too.
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(posted(other)).isEqualTo("REJECTED"));
        one.close();
        await().atMost(Duration.ofMinutes(1)).until(() -> hasAll(other));
    }

    /** Sends a MsgSnap, which always uses the pipeline, and returns the outcome. */
    private String posted(TestMember member) {
        LaneStatus before = pipeline(member);
        member.transport().send(TestMember.message(MessageType.MsgSnap, 2, 1, 1));
        await().until(() -> pipeline(member).delivered() > before.delivered()
                || !pipeline(member).dropped().equals(before.dropped()));
        LaneStatus after = pipeline(member);
        return after.delivered() > before.delivered()
                ? "delivered"
                : String.join(
                        " ", after.dropped().keySet().stream().map(Enum::name).toList());
    }

    private LaneStatus pipeline(TestMember member) {
        return Objects.requireNonNull(member.statusOf(first.id()).lanes().get(Lane.PIPELINE));
    }

    @ParameterizedTest
    @EnumSource
    void shouldRateLimitDuplicateMemberWarnings(Dialect dialect) {
        first.transport().addPeer(one.id(), List.of(one.url()), dialect);
        one.transport().addPeer(first.id(), List.of(first.url()), dialect);
        other.transport().addPeer(first.id(), List.of(first.url()), dialect);

        await().atMost(Duration.ofMinutes(1)).until(() -> !duplicateWarnings().isEmpty());
        assertBothLogged();
        // Without duplicate detection, the processes would keep replacing each other's streams.
        await().during(Duration.ofSeconds(3))
                .until(() ->
                        duplicateWarnings().size() <= 3 && outages.warnings().size() <= 6);
    }

    private List<String> duplicateWarnings() {
        return rejections.texts().stream()
                .filter(line -> line.contains("two processes claim to be member 2"))
                .toList();
    }

    private void assertBothLogged() {
        assertThat(duplicateWarnings())
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line)
                        .containsPattern("from 127.0.0.1:\\d+ \\(http://10.0.0.2:2380\\) as incarnation (\\S{36}) and"
                                + " 127.0.0.1:\\d+ \\(http://10.0.0.2:2380\\) as incarnation (?!\\1)\\S{36}"));
    }
}
