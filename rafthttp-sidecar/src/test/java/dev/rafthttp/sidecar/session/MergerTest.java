package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class MergerTest {
    private final List<RoutedMessage> passed = new ArrayList<>();
    private final List<MessageType> merged = new ArrayList<>();
    private int limit = Integer.MAX_VALUE;
    private final Merger merger = new Merger(member -> limit, merged::add, passed::add);

    private static Message.Builder message(MessageType type, long index) {
        return Message.newBuilder().setType(type).setFrom(1).setTo(2).setTerm(5).setIndex(index);
    }

    /** Returns a MsgApp whose entries follow the index. */
    private static Message.Builder append(long index, int entries) {
        Message.Builder append = message(MessageType.MsgApp, index).setLogTerm(5);
        for (int i = 1; i <= entries; i++) {
            append.addEntries(Entry.newBuilder().setTerm(5).setIndex(index + i));
        }
        return append;
    }

    private static Message.Builder response(long index) {
        return message(MessageType.MsgAppResp, index);
    }

    private List<Message> merge(Message.Builder... messages) {
        passed.clear();
        Stream.of(messages).forEach(message -> merger.add(RoutedMessage.of(message.build())));
        merger.flush();
        return passed.stream().map(RoutedMessage::message).toList();
    }

    private void assertUnchanged(Message.Builder... messages) {
        assertThat(merge(messages))
                .isEqualTo(Stream.of(messages).map(Message.Builder::build).toList());
    }

    @Test
    void shouldKeepFirstPositionAndHighestCommitIndex() {
        assertThat(merge(
                        append(7, 2).setLogTerm(4).setCommit(3),
                        append(9, 0).setCommit(6),
                        append(9, 1).setCommit(5)))
                .containsExactly(append(7, 3).setLogTerm(4).setCommit(6).build());
        assertThat(merged).containsExactly(MessageType.MsgApp, MessageType.MsgApp);
    }

    @Test
    void shouldNotMergeAppendThatDoesNotContinuePreviousOne() {
        assertUnchanged(append(7, 2), append(10, 1));
        assertUnchanged(append(7, 2), append(7, 2));
        assertUnchanged(append(7, 2), append(9, 1).setLogTerm(4));
        assertUnchanged(append(7, 0), append(8, 1));
        assertUnchanged(append(7, 0), append(7, 1).setLogTerm(4));
    }

    @Test
    void shouldReplaceResponseUnlessIndexOrCommitIndexIsLower() {
        assertThat(merge(response(7), response(7).setCommit(2), response(-1).setCommit(2)))
                .containsExactly(response(-1).setCommit(2).build());
        assertUnchanged(response(8), response(7));
        assertUnchanged(response(7).setCommit(2), response(8).setCommit(1));
        assertUnchanged(response(7), response(8).setLogTerm(1));
        assertUnchanged(response(7), response(8).addEntries(Entry.getDefaultInstance()));
    }

    @Test
    void shouldNotMergeRejectionsOrMessagesWithContext() {
        ByteString context = ByteString.copyFromUtf8("call 1");

        assertUnchanged(response(7).setReject(true), response(8).setReject(true));
        assertUnchanged(response(7).setContext(context), response(8).setContext(context));
        assertUnchanged(append(7, 1).setContext(context), append(8, 1).setContext(context));
    }

    static Stream<FieldDescriptor> otherFields() {
        return Message.getDescriptor().getFields().stream()
                .filter(field ->
                        !Set.of("index", "logTerm", "entries", "commit").contains(field.getName()));
    }

    @ParameterizedTest
    @MethodSource("otherFields")
    void shouldNotMergeWhenAnotherFieldDiffers(FieldDescriptor field) {
        Object value = switch (field.getJavaType()) {
            case LONG -> 9L;
            case BOOLEAN -> true;
            case BYTE_STRING -> ByteString.copyFromUtf8("x");
            case ENUM -> MessageType.MsgHeartbeat.getValueDescriptor();
            default ->
                field.isRepeated()
                        ? List.of(Message.getDefaultInstance())
                        : Snapshot.newBuilder()
                                .setData(ByteString.copyFromUtf8("x"))
                                .build();
        };

        merge(
                append(7, 1),
                append(8, 1).setField(field, value),
                response(7),
                response(8).setField(field, value));

        assertThat(merged).isEmpty();
    }

    @Test
    void shouldMergeUnknownFieldsOnlyWhenEqual() {
        UnknownFieldSet priority =
                UnknownFieldSet.newBuilder().mergeVarintField(16, 1).build();

        assertUnchanged(response(7), response(8).setUnknownFields(priority));
        assertThat(merge(append(7, 1).setUnknownFields(priority), append(8, 1).setUnknownFields(priority)))
                .containsExactly(append(7, 2).setUnknownFields(priority).build());
    }

    @Test
    void shouldNotMergeAcrossAnotherMessage() {
        assertUnchanged(response(7), message(MessageType.MsgVoteResp, 0), response(8));
        assertUnchanged(append(7, 1), message(MessageType.MsgProp, 0), append(8, 1));
    }

    @Test
    void shouldMergeEachMemberAndGroupSeparately() {
        for (int index = 7; index <= 8; index++) {
            for (long[] route : new long[][] {{1, 2}, {1, 3}, {2, 2}}) {
                merger.add(new RoutedMessage(
                        route[0], 1, route[1], append(index, 1).build()));
            }
        }
        merger.flush();

        Message both = append(7, 2).build();
        assertThat(passed)
                .containsExactly(
                        new RoutedMessage(1, 1, 2, both),
                        new RoutedMessage(1, 1, 3, both),
                        new RoutedMessage(2, 1, 2, both));
    }

    @ParameterizedTest
    @CsvSource({"2147483647, 1000, 1", "5000, 1000, 1", "2147483647, 0, 500"})
    void shouldFitOwnLimitAndPeerLimit(int peerLimit, int dataBytes, int entries) {
        limit = peerLimit;

        List<Message> results = merge(LongStream.range(0, 200)
                .mapToObj(i -> {
                    Message.Builder append = append(i * entries, entries);
                    append.getEntriesBuilder(0).setData(ByteString.copyFrom(new byte[dataBytes]));
                    return append;
                })
                .toArray(Message.Builder[]::new));

        assertThat(results)
                .hasSizeBetween(2, 100)
                .allMatch(result -> MessageSize.of(result) <= Math.min(peerLimit, Merger.MAX_BYTES));
        assertThat(results.stream().mapToInt(Message::getEntriesCount).sum()).isEqualTo(200 * entries);
    }

    @Test
    void shouldNotMergeAppendsWhilePeerLimitIsUnknown() {
        limit = 0;

        assertUnchanged(append(7, 1), append(8, 1));
    }

    @Test
    void shouldSignalLoadOnlyWhenTwoMessagesWithEntriesAreMerged() {
        // What a single writer causes: the commit index of one proposal, and then the next proposal.
        merge(append(7, 0), append(7, 1), append(8, 0), response(7), response(8));
        assertThat(merger.getAndClearMergedEntries()).isFalse();

        merge(append(7, 1), append(8, 0), append(8, 1));
        assertThat(merger.getAndClearMergedEntries()).isTrue();
        assertThat(merger.getAndClearMergedEntries()).isFalse();
    }
}
