package dev.rafthttp.conformance.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.raftpb.MessageType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class WireTest {
    private static final byte[] DATA = {1};

    private static RaftMessage app() {
        return RaftMessage.of(MessageType.MsgApp, 1, 2);
    }

    @Test
    void shouldTreatZeroValuedFieldsAsAbsent() {
        byte[] zeros = app().term(0).index(0).context(new byte[0]).bytes();

        assertThat(RaftMessage.describe(zeros))
                .isEqualTo(RaftMessage.describe(app().bytes()))
                .isEqualTo("type: MsgApp to: 2 from: 1");
    }

    @Test
    void shouldDistinguishMessagesByEntriesAndUnknownFields() {
        String empty = RaftMessage.describe(app().entry(new byte[0]).bytes());
        String full = RaftMessage.describe(
                app().entry(RaftMessage.entryOf(1, 1, DATA)).bytes());
        String unknown =
                RaftMessage.describe(app().raw(RaftMessage.unknownField(7)).bytes());

        assertThat(List.of(RaftMessage.describe(app().bytes()), empty, full, unknown))
                .doesNotHaveDuplicates();
    }

    @Test
    void shouldRejectInvalidProtobuf() {
        assertThatThrownBy(() -> RaftMessage.describe(new byte[] {0x0a, 5, 1}))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("not a raftpb.Message");
    }

    @Test
    void shouldDecodeAppEntriesUsingPreviousTermAndIndex() throws IOException {
        byte[] first =
                app().term(7).index(10).entry(RaftMessage.entryOf(7, 11, DATA)).bytes();
        byte[] entry = RaftMessage.entryOf(7, 12, DATA);
        byte[] stream = Frames.join(new byte[] {0}, Frames.msgApp(first), Frames.appEntries(List.of(entry), 11));
        FrameReader frames = new FrameReader(new ByteArrayInputStream(stream), StreamKind.MSGAPP, 1, 2);

        assertThat(frames.next()).isEmpty();
        assertThat(frames.next()).isEqualTo(first);
        assertThat(RaftMessage.describe(frames.next()))
                .isEqualTo(RaftMessage.describe(app().term(7)
                        .logTerm(7)
                        .index(11)
                        .entry(entry)
                        .commit(11)
                        .bytes()));
    }
}
