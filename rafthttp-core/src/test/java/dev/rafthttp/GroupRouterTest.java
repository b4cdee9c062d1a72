package dev.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class GroupRouterTest {
    private static final MemberId PEER = new MemberId(2);
    private final List<String> calls = new ArrayList<>();
    private final GroupRouter router = new GroupRouter(callback("member"));

    private GroupCallback callback(String name) {
        return new GroupCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) {
                calls.add(name + " takes " + envelope.group());
                return TAKEN;
            }

            @Override
            public void reportDropped(MemberId peer, long group, DropReason reason) {
                calls.add(name + " loses " + group);
            }

            @Override
            public void reportUnreachable(MemberId id) {
                calls.add(name + " misses " + id);
            }
        };
    }

    @Test
    void shouldGiveTheMemberWhatNoAddedGroupGets() throws Exception {
        Envelope envelope = new Envelope(PEER, 7, Message.getDefaultInstance());

        router.process(envelope);
        assertThat(router.add(7, callback("replica"))).isTrue();
        assertThat(router.add(7, callback("second"))).isFalse();
        router.process(envelope);
        router.reportDropped(PEER, 7, DropReason.QUEUE_FULL);
        router.reportUnreachable(PEER);
        router.process(envelope.message(), PEER);
        assertThat(router.remove(7)).isTrue();
        router.process(envelope);

        assertThat(calls)
                .containsExactly(
                        "member takes 7",
                        "replica takes 7",
                        "replica loses 7",
                        "member misses 2",
                        "member takes 0",
                        "member takes 7");
    }

    @Test
    void shouldRefuseGroupZero() {
        assertThatThrownBy(() -> router.add(0, callback("replica"))).hasMessageContaining("expected 1 to");
    }
}
