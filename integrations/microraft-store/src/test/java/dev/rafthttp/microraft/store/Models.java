package dev.rafthttp.microraft.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/** Creates MicroRaft's model objects, and describes them in a form that can be compared. */
final class Models {
    static final RaftModelFactory FACTORY = new DefaultRaftModelFactory();
    static final ClusterId CLUSTER = new ClusterId(0xcafe);
    static final MemberId MEMBER = new MemberId(1);

    private Models() {}

    /** Creates the store at the first call. A test, unlike a service, knows that it has lost no disk. */
    static MemberStore open(Path directory) throws IOException {
        return open(directory, MEMBER, RocksDB::syncWal);
    }

    static MemberStore open(Path directory, MemberId member, Database.Sync sync) throws IOException {
        return MemberStore.open(directory, CLUSTER, member, Files.notExists(directory.resolve("db")), sync);
    }

    static SharedStore.Opened open(MemberStore store, long group) throws IOException {
        return store.open(CLUSTER, MEMBER, group, OperationCodec.strings());
    }

    /** Does what a node does at its first start. */
    static SharedStore.Log create(MemberStore store, long group) throws IOException {
        SharedStore.Log log = open(store, group).log();
        log.persistAndFlushLocalEndpoint(local(true));
        log.persistAndFlushInitialGroupMembers(members(0, 3));
        return log;
    }

    static RestoredRaftState restore(MemberStore store, long group) throws IOException {
        SharedStore.Opened opened = open(store, group);
        opened.log().close();
        return Objects.requireNonNull(opened.restored());
    }

    static MemberEndpoint endpoint(long id) {
        return MemberEndpoint.of(id, "http://member-" + id + ":2380");
    }

    static RaftEndpointPersistentState local(boolean isVoting) {
        return FACTORY.createRaftEndpointPersistentStateBuilder()
                .setLocalEndpoint(endpoint(1))
                .setVoting(isVoting)
                .build();
    }

    static RaftTermPersistentState term(int term, @Nullable RaftEndpoint vote) {
        return FACTORY.createRaftTermPersistentStateBuilder()
                .setTerm(term)
                .setVotedFor(vote)
                .build();
    }

    /** Returns two voters and a learner. */
    static RaftGroupMembersView members(long index, long learner) {
        return FACTORY.createRaftGroupMembersViewBuilder()
                .setLogIndex(index)
                .setMembers(List.of(endpoint(1), endpoint(2), endpoint(learner)))
                .setVotingMembers(List.of(endpoint(1), endpoint(2)))
                .build();
    }

    static LogEntry entry(long index, int term, Object operation) {
        return FACTORY.createLogEntryBuilder()
                .setIndex(index)
                .setTerm(term)
                .setOperation(operation)
                .build();
    }

    static SnapshotChunk chunk(long index, int term, int number, int count, String content) {
        return FACTORY.createSnapshotChunkBuilder()
                .setIndex(index)
                .setTerm(term)
                .setSnapshotChunkIndex(number)
                .setSnapshotChunkCount(count)
                .setGroupMembersView(members(index, 3 + index))
                .setOperation(content)
                .build();
    }

    @SuppressWarnings("unchecked")
    static List<SnapshotChunk> chunks(RestoredRaftState state) {
        SnapshotEntry snapshot = state.getSnapshotEntry();
        return snapshot == null ? List.of() : (List<SnapshotChunk>) snapshot.getOperation();
    }

    static List<String> describe(RestoredRaftState state) {
        return describe(
                state.getLocalEndpointPersistentState(),
                state.getInitialGroupMembers(),
                state.getTermPersistentState(),
                chunks(state),
                state.getLogEntries());
    }

    static List<String> describe(
            RaftEndpointPersistentState local,
            RaftGroupMembersView initial,
            RaftTermPersistentState term,
            List<SnapshotChunk> chunks,
            Collection<LogEntry> entries) {
        List<String> lines = new ArrayList<>();
        lines.add("local " + urls(List.of(local.getLocalEndpoint())) + (local.isVoting() ? " votes" : " learns"));
        lines.add("initial " + describe(initial));
        lines.add("term " + term.getTerm() + " vote " + term.getVotedFor());
        for (SnapshotChunk chunk : chunks) {
            lines.add("chunk " + chunk.getSnapshotChunkIndex() + "/" + chunk.getSnapshotChunkCount() + " at "
                    + chunk.getIndex() + "@" + chunk.getTerm() + " " + describe(chunk.getGroupMembersView()) + " "
                    + describeOperation(chunk.getOperation()));
        }
        for (LogEntry entry : entries) {
            lines.add("entry " + entry.getIndex() + "@" + entry.getTerm() + " "
                    + describeOperation(entry.getOperation()));
        }
        return lines;
    }

    private static String describe(RaftGroupMembersView members) {
        return members.getLogIndex() + " " + urls(members.getMembers()) + " " + members.getVotingMembers();
    }

    private static String describeOperation(Object operation) {
        if (operation instanceof UpdateRaftGroupMembersOp update) {
            return update.getMode() + " " + update.getEndpoint() + " " + urls(update.getMembers());
        }
        String text = (String) operation;
        return text.length() < 40 ? text : text.length() + " characters, hash " + text.hashCode();
    }

    private static String urls(Collection<RaftEndpoint> endpoints) {
        return endpoints.stream()
                .map(endpoint -> ((MemberEndpoint) endpoint).urls())
                .toList()
                .toString();
    }
}
