package dev.rafthttp.conformance.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The suite's own encoder and reader, held to bytes that are written out. */
class WireTest {
    private static final byte[] DATA = {1};

    private static RaftMessage app() {
        return RaftMessage.of(MessageType.MsgApp, 1, 2);
    }

    @Test
    void shouldWriteAMessageAsProtobufDoes() {
        byte[] message = app().term(300).bytes();

        assertThat(message).containsExactly(0x08, 3, 0x10, 2, 0x18, 1, 0x20, 0xac, 0x02);
    }

    @Test
    void shouldCallTwoMessagesEqualWhenOneWritesZeros() {
        byte[] zeros = app().term(0).index(0).context(new byte[0]).bytes();

        assertThat(Value.of(zeros)).isEqualTo(Value.of(app().bytes())).isEqualTo("type=MsgApp to=2 from=1");
    }

    @Test
    void shouldTellMessagesApartWhenOneHasAnotherEntryOrAnUnknownField() {
        String empty = Value.of(app().entry(new byte[0]).bytes());
        String full = Value.of(app().entry(RaftMessage.entryOf(1, 1, DATA)).bytes());
        String unknown =
                Value.of(app().raw(new Proto().varint(100, 7).toBytes()).bytes());

        assertThat(List.of(Value.of(app().bytes()), empty, full, unknown)).doesNotHaveDuplicates();
    }

    @Test
    void shouldRefuseBytesThatAreNoProtobuf() {
        assertThatThrownBy(() -> Value.of(new byte[] {0x0a, 5, 1}))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("longer than the message");
    }

    @Test
    void shouldRebuildAMessageFromItsEntriesWhenTheFrameBeforeHasTermAndIndex() throws IOException {
        byte[] first =
                app().term(7).index(10).entry(RaftMessage.entryOf(7, 11, DATA)).bytes();
        byte[] entry = RaftMessage.entryOf(7, 12, DATA);
        byte[] stream = Frames.join(new byte[] {0}, Frames.msgApp(first), Frames.appEntries(List.of(entry), 11));
        FrameReader frames = new FrameReader(new ByteArrayInputStream(stream), StreamKind.MSGAPP, 1, 2);

        assertThat(frames.next()).isEmpty();
        assertThat(frames.next()).isEqualTo(first);
        assertThat(Value.of(frames.next()))
                .isEqualTo(Value.of(app().term(7)
                        .logTerm(7)
                        .index(11)
                        .entry(entry)
                        .commit(11)
                        .bytes()));
    }
}
