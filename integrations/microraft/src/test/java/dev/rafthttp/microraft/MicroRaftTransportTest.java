package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.microraft.fixture.MicroRaftMessages;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Stubs;
import io.microraft.RaftNode;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.RaftMessage;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MicroRaftTransportTest {
    private static final MemberId TWO = new MemberId(2);

    private final MicroRaftMessages random = new MicroRaftMessages(1);
    private final RaftpbMapping mapping =
            new RaftpbMapping(MicroRaftMessages.GROUP, new DefaultRaftModelFactory(), OperationCodec.strings());
    private final List<Message> sent = new ArrayList<>();
    private final MicroRaftCallback callback = new MicroRaftCallback(new MemberId(1), mapping, removed -> {});
    private final MicroRaftTransport transport = new MicroRaftTransport(callback, recording());

    @Test
    void shouldAddressMessageToEndpointMember() {
        transport.send(new MemberEndpoint(TWO), random.vote(true));

        assertThat(sent)
                .singleElement()
                .satisfies(message -> assertThat(message.getTo()).isEqualTo(TWO.value()));
    }

    @Test
    void shouldDropMessageWithoutErrorWhenLeaderIsUnknown() {
        transport.send(null, random.appendSuccess(50));

        assertThat(sent).isEmpty();
    }

    @Test
    @ExpectedErrors("AppendEntriesRequest")
    void shouldLogErrorWhenConversionFails() {
        RaftMessage foreign = random.append(List.of(random.entry(7)));

        assertErrorLogged(transport, foreign, "to member 2");
    }

    @Test
    @ExpectedErrors("IllegalStateException: simulated failure")
    void shouldLogErrorWhenSendFails() {
        MicroRaftTransport closed = new MicroRaftTransport(callback, message -> {
            throw new IllegalStateException("simulated failure");
        });

        assertErrorLogged(closed, random.vote(true), "to member 2");
    }

    @Test
    void shouldCountPeerAsReachableFromItsMessageUntilNextReport() throws IOException {
        MemberEndpoint peer = new MemberEndpoint(TWO);
        callback.attach(Stubs.of(RaftNode.class, (method, arguments) -> null));
        assertThat(transport.isReachable(peer)).isFalse();

        callback.process(new Envelope(TWO, Envelope.NO_GROUP, mapping.write(MemberEndpoint.of(1), random.vote(true))));
        assertThat(transport.isReachable(peer)).isTrue();
        assertThat(transport.isReachable(() -> "no member")).isFalse();

        callback.reportUnreachable(TWO);
        assertThat(transport.isReachable(peer)).isFalse();
    }

    private static void assertErrorLogged(MicroRaftTransport transport, RaftMessage message, String end) {
        try (LogLines log = LogLines.of(MicroRaftTransport.class)) {
            assertThatCode(() -> transport.send(new MemberEndpoint(TWO), message))
                    .doesNotThrowAnyException();

            assertThat(log.texts()).singleElement().asString().endsWith(end).doesNotContain(message.toString());
        }
    }

    /** Returns a stub transport that implements only the methods that the adapter uses. */
    private RaftTransport recording() {
        return (RaftTransport) Proxy.newProxyInstance(
                RaftTransport.class.getClassLoader(),
                new Class<?>[] {RaftTransport.class},
                (proxy, method, arguments) -> {
                    switch (method.getName()) {
                        case "send" -> {
                            sent.add((Message) arguments[0]);
                            return null;
                        }
                        default -> throw new AssertionError(method);
                    }
                });
    }
}
