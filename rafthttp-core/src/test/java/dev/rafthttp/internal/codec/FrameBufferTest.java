package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.fixture.RandomMessages;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameBufferTest {
    private final FrameBuffer buffer = new FrameBuffer();

    @Test
    void shouldBeEmptyWhenNew() {
        assertThat(buffer.size()).isZero();
        assertThat(buffer.size() >= FrameBuffer.WRITE_BYTES).isFalse();
        assertThat(buffer.next()).isNull();
    }

    @Test
    void shouldReturnSingleChunkWhenContentIsSmall() {
        buffer.putByte(0xFE);
        buffer.putLong(0x0102030405060708L);
        putEntry(Entry.newBuilder().setTerm(3).build());

        assertThat(buffer.size()).isEqualTo(11);
        assertThat(pieces()).containsExactly(ByteString.fromHex("fe" + "0102030405060708" + "1003"));
        assertThat(buffer.size()).isEqualTo(11);
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                0, 1, 127, 128, 16_383, 16_384, 16_385, 32_767, 32_768, 65_535, 65_536, 65_537, 131_072, 300_000,
                3_000_000
            })
    void shouldEncodeEntriesLikeProtobufAtAnySize(int size) {
        Entry.Builder entry = Entry.newBuilder().setData(data(size));
        List<Entry> entries = List.of(
                entry.build(),
                entry.setType(EntryType.EntryConfChange).build(),
                entry.setTerm(-1).build(),
                entry.setIndex(-1).build(),
                entry.setUnknownFields(unknown(1)).build(),
                entry.setUnknownFields(unknown(40_000)).build(),
                entry.setData(data(size / 2).concat(data(size / 3))).build());
        ByteString expected = ByteString.EMPTY;
        for (Entry each : entries) {
            putEntry(each);
            expected = expected.concat(each.toByteString());
        }

        assertThat(buffer.size()).isEqualTo(expected.size());
        assertThat(Wire.drain(buffer)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 65_520, 65_530, 65_536, 70_000, 1_000_000})
    void shouldEncodeMessagesLikeProtobufAtAnySize(int size) {
        Message message = Message.newBuilder().setTerm(1).setContext(data(size)).build();

        for (int i = 0; i < 3; i++) {
            buffer.putMessage(message, message.getSerializedSize());
        }

        ByteString bytes = message.toByteString();
        assertThat(Wire.drain(buffer)).isEqualTo(bytes.concat(bytes).concat(bytes));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 22_000, 32_764, 32_950, 70_000})
    void shouldEncodeMessageLikeProtobufWhenItsEntriesSpanArrays(int size) {
        RandomMessages random = new RandomMessages(size);
        for (int round = 0; round < 10; round++) {
            Message.Builder builder = random.next().toBuilder();
            Entry entry = Entry.newBuilder().setIndex(-1).setData(data(size)).build();
            builder.addAllEntries(Collections.nCopies(300_000 / entry.getSerializedSize(), entry));
            Message message = builder.addEntries(random.entry(1, 2)).build();

            buffer.putMessage(message, message.getSerializedSize());
            buffer.putMessage(message, message.getSerializedSize());

            assertThat(buffer.size()).isEqualTo(2L * message.getSerializedSize());
            assertThat(Wire.drain(buffer)).isEqualTo(message.toByteString().concat(message.toByteString()));
        }
    }

    @Test
    void shouldLimitChunkSizeWhenDataIsLarge() {
        putEntry(Entry.newBuilder().setData(data(1 << 20)).build());

        List<ByteString> pieces = pieces();
        assertThat(pieces).hasSize(1 + (1 << 20) / FrameBuffer.PIECE_BYTES);
        assertThat(pieces).allMatch(piece -> piece.size() <= FrameBuffer.PIECE_BYTES);
    }

    @Test
    void shouldReturnSameChunksWhenEarlierChunksAreUnread() {
        Entry entry = Entry.newBuilder().setData(data(300_000)).build();
        putEntry(entry);
        List<ByteString> unread = new ArrayList<>();
        for (ByteBuffer piece = buffer.next(); piece != null; piece = buffer.next()) {
            unread.add(ByteString.copyFrom(piece.duplicate()));
        }
        buffer.clear();
        putEntry(entry);

        assertThat(pieces()).isEqualTo(unread);
    }

    @Test
    void shouldNotCopyLargeData() {
        byte[] array = new byte[FrameBuffer.REFERENCE_BYTES];
        ByteString data = UnsafeByteOperations.unsafeWrap(array);
        putEntry(Entry.newBuilder().setData(data).build());

        array[0] = 42;

        assertThat(pieces().get(1).byteAt(0)).isEqualTo((byte) 42);
    }

    @ParameterizedTest
    @ValueSource(ints = {40_000, 1 << 20})
    void shouldNotCopyLargeUnknownField(int size) {
        byte[] array = new byte[size];
        putEntry(Entry.newBuilder()
                .setUnknownFields(unknown(List.of(UnsafeByteOperations.unsafeWrap(array))))
                .build());

        array[array.length - 1] = 42;

        assertThat(Wire.drain(buffer).endsWith(ByteString.fromHex("2a"))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, FrameBuffer.REFERENCE_BYTES})
    void shouldCountSmallUnknownFieldsAsCopiedBesideLargeOne(int size) {
        List<ByteString> values = new ArrayList<>(Collections.nCopies(100, data(size)));
        values.add(data(1 << 20));
        Message message = Message.newBuilder()
                .addEntries(Entry.newBuilder().setUnknownFields(unknown(values)))
                .build();

        assertThat(FrameBuffer.copiedBesideOriginal(message)).isEqualTo(message.getSerializedSize() - (1 << 20));
    }

    @Test
    void shouldCopyLargeRopeWhenSegmentsAreSmall() {
        ByteString data = ByteString.EMPTY;
        for (int i = 0; i < 300; i++) {
            data = data.concat(data(150));
        }
        putEntry(Entry.newBuilder().setData(data).build());

        assertThat(pieces()).hasSize(1);
    }

    @Test
    void shouldFitBatchInOneArrayWhenFramesAreSmall() {
        Entry entry = Entry.newBuilder().setData(data(128)).build();
        for (int batch = 0; batch < 1000; batch++) {
            for (int i = batch % 7 == 0 ? Integer.MAX_VALUE : batch % 100;
                    i >= 0 && buffer.size() < FrameBuffer.WRITE_BYTES;
                    i--) {
                putEntry(entry);
            }
            assertThat(pieces()).as("pieces of batch %d", batch).hasSize(1);
            buffer.clear();
        }
    }

    @Test
    void shouldBeFullWhenOneEntryIsLarge() {
        putEntry(Entry.newBuilder().setData(data(FrameBuffer.ARRAY_BYTES)).build());

        assertThat(buffer.size() >= FrameBuffer.WRITE_BYTES).isTrue();
    }

    @Test
    void shouldBeEmptyWhenCleared() {
        putEntry(Entry.newBuilder().setData(data(100_000)).build());
        buffer.putByte(1);
        buffer.next();

        buffer.clear();

        assertThat(buffer.size()).isZero();
        assertThat(buffer.size() >= FrameBuffer.WRITE_BYTES).isFalse();
        assertThat(buffer.next()).isNull();
        buffer.putByte(2);
        assertThat(pieces()).containsExactly(ByteString.fromHex("02"));
    }

    @Test
    void shouldNotOverwritePreviouslyReturnedChunks() {
        for (int i = 0; i < 40; i++) {
            putEntry(Entry.newBuilder().setIndex(i).setData(data(10_000)).build());
            putEntry(Entry.newBuilder().setIndex(i).setData(data(40_000)).build());
        }
        List<ByteBuffer> returned = new ArrayList<>();
        List<ByteString> seen = new ArrayList<>();
        for (ByteBuffer piece = buffer.next(); piece != null; piece = buffer.next()) {
            returned.add(piece);
            seen.add(ByteString.copyFrom(piece.duplicate()));
        }

        assertThat(returned).map(ByteString::copyFrom).isEqualTo(seen);
    }

    private void putEntry(Entry entry) {
        buffer.putEntry(entry, entry.getSerializedSize());
    }

    private List<ByteString> pieces() {
        List<ByteString> pieces = new ArrayList<>();
        for (ByteBuffer piece = buffer.next(); piece != null; piece = buffer.next()) {
            pieces.add(ByteString.copyFrom(piece));
        }
        return pieces;
    }

    private static UnknownFieldSet unknown(int size) {
        return unknown(List.of(data(size)));
    }

    private static UnknownFieldSet unknown(List<ByteString> values) {
        UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
        values.forEach(field::addLengthDelimited);
        return UnknownFieldSet.newBuilder().addField(77, field.build()).build();
    }

    static ByteString data(int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) (i * 31 + i / 251);
        }
        return ByteString.copyFrom(bytes);
    }
}
