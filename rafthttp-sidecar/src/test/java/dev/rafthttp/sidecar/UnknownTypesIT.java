package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests message types that raft.proto does not define. In Java, Python and Rust, the generated getter for the {@code
 * type} field returns MsgHup for such types.
 */
class UnknownTypesIT extends SidecarPair {
    private static final Message UNKNOWN = Sidecars.message(1).toBuilder()
            .clearType()
            .setUnknownFields(UnknownFieldSet.newBuilder()
                    .addField(
                            Message.TYPE_FIELD_NUMBER,
                            UnknownFieldSet.Field.newBuilder().addVarint(99).build())
                    .build())
            .build();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverUnknownMessageTypeOnlyWhenEnabled(boolean isRequested) throws Exception {
        SidecarOptions b = optionsOfB();
        b(isRequested ? Sidecars.withUnknownTypes(b) : b);
        a();
        awaitStreams();
        TestNode node = receiver();

        send(UNKNOWN);
        send(2, 2);

        assertThat(node.nextMessage()).isEqualTo(isRequested ? UNKNOWN : Sidecars.message(2));
    }
}
