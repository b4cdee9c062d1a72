package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.microraft.fixture.MicroRaftMessages;
import dev.rafthttp.microraft.proto.MessageContext;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftTerm;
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
    /** The term in which the stub node is the leader. */
    private int term;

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
    void shouldSynthesizeRejectionsWhenFollowerIsBehind() throws Exception {
        AppendEntriesFailureResponse rejection = (AppendEntriesFailureResponse) random.appendFailure(30);
        Message message = mapping.write(new MemberEndpoint(ONE), rejection);
        term = rejection.getTerm();
        callback.attach(node());

        process(message.toBuilder().setIndex(25).build());

        assertThat(calls)
                .extracting(call -> ((AppendEntriesFailureResponse) call).getExpectedNextIndex())
                .as("one rejection per skipped entry, down to entry 26")
                .containsExactly(30L, 29L, 28L, 27L);
        assertThat(calls)
                .extracting(call -> ((AppendEntriesFailureResponse) call).getFlowControlSequenceNumber())
                .as("only the last rejection carries the sequence number")
                .containsExactly(0L, 0L, 0L, rejection.getFlowControlSequenceNumber());
    }

    @Test
    void shouldRestoreFlowControlNumberOnlyInLastRejection() throws Exception {
        AppendEntriesRequest append = (AppendEntriesRequest) random.append(List.of(random.entry("x")));
        Message sent = callback.sequenceNumbers()
                .omitFrom(mapping.write(MemberEndpoint.of(2), append).toBuilder()
                        .setIndex(29)
                        .setContext(MessageContext.newBuilder()
                                .setFlowControlSequenceNumber(7)
                                .build()
                                .toByteString())
                        .build());
        term = append.getTerm();
        callback.attach(node());

        process(Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setFrom(2)
                .setTo(1)
                .setTerm(term)
                .setReject(true)
                .setRejectHint(30)
                .setIndex(25)
                .setContext(sent.getContext())
                .build());

        assertThat(sent.getContext()).isEmpty();
        assertThat(calls)
                .extracting(call -> ((AppendEntriesFailureResponse) call).getFlowControlSequenceNumber())
                .containsExactly(0L, 0L, 0L, 7L);
    }

    @Test
    void shouldNotSynthesizeRejectionsForStaleTerm() throws Exception {
        RaftMessage rejection = random.appendFailure(30);
        term = rejection.getTerm() + 1;
        callback.attach(node());

        process(mapping.write(new MemberEndpoint(ONE), rejection).toBuilder()
                .setIndex(25)
                .build());

        assertThat(calls).hasSize(1);
    }

    @Test
    void shouldNotSynthesizeRejectionsForDuplicateOrMissingHint() throws Exception {
        RaftMessage rejection = random.appendFailure(30);
        Message message = mapping.write(new MemberEndpoint(ONE), rejection);
        term = rejection.getTerm();
        callback.attach(node());

        process(message);
        process(message.toBuilder().setIndex(40).build());
        process(message.toBuilder().setIndex(25).build());

        assertThat(calls)
                .extracting(call -> ((AppendEntriesFailureResponse) call).getExpectedNextIndex())
                .containsExactly(30L, 30L, 30L);
    }

    @Test
    void shouldLimitSynthesizedRejections() throws Exception {
        RaftMessage rejection = random.appendFailure(Long.MAX_VALUE);
        Message message = mapping.write(new MemberEndpoint(ONE), rejection);
        term = rejection.getTerm();
        callback.attach(node());

        process(message.toBuilder().setIndex(1).build());

        assertThat(calls).hasSize(LogBacktracking.MAX_SKIPPED_ENTRIES + 1);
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

    /** Returns a stub leader node that implements only the methods that the callback uses. */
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
                        case "getTerm" -> {
                            return leads(term);
                        }
                        case "terminate" -> {
                            calls.add("terminate");
                            return CompletableFuture.completedFuture(null);
                        }
                        default -> throw new AssertionError(method);
                    }
                });
    }

    private static RaftTerm leads(int term) {
        return (RaftTerm) Proxy.newProxyInstance(
                RaftTerm.class.getClassLoader(),
                new Class<?>[] {RaftTerm.class},
                (proxy, method, arguments) -> method.getName().equals("getTerm") ? term : new MemberEndpoint(ONE));
    }

    private void process(Message message) throws IOException {
        callback.process(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
    }
}
