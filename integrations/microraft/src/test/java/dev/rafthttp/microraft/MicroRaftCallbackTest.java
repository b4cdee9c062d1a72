package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.microraft.fixture.MicroRaftMessages;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.RaftMessage;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MicroRaftCallbackTest {
    private static final MemberId ONE = new MemberId(1);

    private final MicroRaftMessages random = new MicroRaftMessages(1);
    private final RaftpbMapping mapping =
            new RaftpbMapping(MicroRaftMessages.GROUP, new DefaultRaftModelFactory(), OperationCodec.strings());

    /** The calls to the node and the removal listener, in order. */
    private final List<Object> calls = new ArrayList<>();

    private final MicroRaftCallback callback = new MicroRaftCallback(ONE, mapping, calls::add);

    @Test
    void shouldDeliverConvertedMessageToNode() throws Exception {
        RaftMessage vote = random.vote(true);
        callback.attach(node());

        process(mapping.write(new MemberEndpoint(ONE), vote));

        assertThat(calls)
                .singleElement()
                .usingRecursiveComparison()
                .usingOverriddenEquals()
                .isEqualTo(vote);
    }

    @Test
    void shouldRejectUnsupportedMessageType() {
        callback.attach(node());
        Message proposal =
                Message.newBuilder().setType(MessageType.MsgProp).setFrom(2).build();

        assertThatThrownBy(() -> process(proposal)).hasMessageContaining("MsgProp");
        assertThat(calls).isEmpty();
    }

    @Test
    void shouldThrowWhenNoNodeIsAttached() {
        Message vote = mapping.write(new MemberEndpoint(ONE), random.vote(true));

        assertThatThrownBy(() -> process(vote))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("member 1");
    }

    @Test
    @ExpectedErrors("was removed from the cluster")
    void shouldTerminateNodeBeforeReportingRemoval() {
        callback.attach(node());
        RemovedMemberException cause = new RemovedMemberException(new MemberId(2), "no more");

        try (LogLines log = LogLines.of(MicroRaftCallback.class)) {
            callback.reportRemoved(cause);

            assertThat(log.texts()).containsExactly("member 1 was removed from the cluster: no more; stopping");
        }
        assertThat(calls).containsExactly("terminate", cause);
    }

    /** Returns a stub node that implements only the methods that the callback uses. */
    private RaftNode node() {
        return (RaftNode) Proxy.newProxyInstance(
                RaftNode.class.getClassLoader(), new Class<?>[] {RaftNode.class}, (proxy, method, arguments) -> {
                    switch (method.getName()) {
                        case "handle" -> {
                            calls.add(arguments[0]);
                            return null;
                        }
                        case "getLocalEndpoint" -> {
                            return new MemberEndpoint(ONE);
                        }
                        case "getStatus" -> {
                            return RaftNodeStatus.ACTIVE;
                        }
                        case "terminate" -> {
                            calls.add("terminate");
                            return CompletableFuture.completedFuture(null);
                        }
                        default -> throw new AssertionError(method);
                    }
                });
    }

    private void process(Message message) throws IOException {
        callback.process(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
    }
}
