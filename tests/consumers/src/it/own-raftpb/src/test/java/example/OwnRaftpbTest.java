package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import example.Library.LogEntry;
import example.Library.RaftMessage;
import org.junit.jupiter.api.Test;

/** Tests the conversion example in docs/guides/message-formats.md, for libraries with their own protobuf classes. */
class OwnRaftpbTest {
    private static final RaftMessage APPEND = RaftMessage.newBuilder()
            .setType(Library.MessageKind.APPEND)
            .setTo(2)
            .setFrom(1)
            .setTerm(7)
            .setLogTerm(6)
            .setIndex(40)
            .setCommit(39)
            .setReject(true)
            .addEntries(LogEntry.newBuilder()
                    .setType(Library.EntryKind.CONF_CHANGE)
                    .setTerm(7)
                    .setIndex(41)
                    .setData(ByteString.copyFromUtf8("x=1")))
            .build();

    static Message toRaftpb(RaftMessage source) {
        Message.Builder target = Message.newBuilder()
                .setType(MessageType.forNumber(source.getTypeValue()))
                .setTo(source.getTo())
                .setFrom(source.getFrom())
                .setTerm(source.getTerm())
                .setLogTerm(source.getLogTerm())
                .setIndex(source.getIndex())
                .setCommit(source.getCommit())
                .setReject(source.getReject());
        for (LogEntry entry : source.getEntriesList()) {
            target.addEntries(Entry.newBuilder()
                    .setType(EntryType.forNumber(entry.getTypeValue()))
                    .setTerm(entry.getTerm())
                    .setIndex(entry.getIndex())
                    .setData(entry.getData()));
        }
        return target.build();
    }

    @Test
    void shouldProduceSameMessageWhetherCopiedOrReparsed() throws Exception {
        assertEquals(Message.parseFrom(APPEND.toByteString()), toRaftpb(APPEND));
        assertEquals(APPEND, RaftMessage.parseFrom(toRaftpb(APPEND).toByteString()));
    }

    @Test
    void shouldShareEntryDataWhenCopyingFields() {
        assertSame(APPEND.getEntries(0).getData(), toRaftpb(APPEND).getEntries(0).getData());
    }
}
