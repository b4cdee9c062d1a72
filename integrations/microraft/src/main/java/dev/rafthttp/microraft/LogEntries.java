package dev.rafthttp.microraft;

import dev.rafthttp.microraft.proto.GroupMembersUpdate;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import io.microraft.MembershipChangeMode;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.log.LogEntry;
import java.io.IOException;

/**
 * Converts log entries. State machine operations map to EntryNormal, and membership changes to EntryConfChange.
 * Immutable.
 */
final class LogEntries {
    private final RaftModelFactory models;
    private final OperationCodec operations;

    LogEntries(RaftModelFactory models, OperationCodec operations) {
        this.models = models;
        this.operations = operations;
    }

    Entry write(LogEntry entry) {
        Entry.Builder raftpb = Entry.newBuilder().setTerm(entry.getTerm()).setIndex(entry.getIndex());
        if (entry.getOperation() instanceof UpdateRaftGroupMembersOp update) {
            return raftpb.setType(EntryType.EntryConfChange)
                    .setData(toProto(update).toByteString())
                    .build();
        }
        try {
            return raftpb.setType(EntryType.EntryNormal)
                    .setData(operations.write(entry.getOperation()))
                    .build();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("cannot encode entry " + entry.getIndex() + ": " + e.getMessage(), e);
        }
    }

    LogEntry read(Entry entry) throws IOException {
        Object operation = switch (entry.getType()) {
            case EntryNormal -> operations.read(entry.getData());
            case EntryConfChange -> fromProto(GroupMembersUpdate.parseFrom(entry.getData()));
            default ->
                throw new IllegalArgumentException("entry " + Long.toUnsignedString(entry.getIndex())
                        + " has unsupported type " + entry.getType());
        };
        return models.createLogEntryBuilder()
                .setTerm(term(entry.getTerm()))
                .setIndex(entry.getIndex())
                .setOperation(operation)
                .build();
    }

    /**
     * Narrows a 64-bit raftpb term to MicroRaft's 31-bit term.
     *
     * @throws IllegalArgumentException if the term is out of range
     */
    static int term(long term) {
        if (term < 0 || term > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "term " + Long.toUnsignedString(term) + " exceeds MicroRaft's maximum of " + Integer.MAX_VALUE);
        }
        return (int) term;
    }

    private static GroupMembersUpdate toProto(UpdateRaftGroupMembersOp update) {
        return GroupMembersUpdate.newBuilder()
                .setMember(MemberEndpoint.idOf(update.getEndpoint()))
                .setMode(
                        switch (update.getMode()) {
                            case ADD_LEARNER -> GroupMembersUpdate.Mode.ADD_LEARNER;
                            case ADD_OR_PROMOTE_TO_FOLLOWER -> GroupMembersUpdate.Mode.ADD_OR_PROMOTE_TO_FOLLOWER;
                            case REMOVE_MEMBER -> GroupMembersUpdate.Mode.REMOVE_MEMBER;
                        })
                .addAllMembers(MemberEndpoint.idsOf(update.getMembers()))
                .addAllVotingMembers(MemberEndpoint.idsOf(update.getVotingMembers()))
                .addAllUrls(Endpoints.urlsOf(update.getMembers()))
                .build();
    }

    private UpdateRaftGroupMembersOp fromProto(GroupMembersUpdate update) throws IOException {
        Endpoints endpoints = new Endpoints(update.getUrlsList());
        return models.createUpdateRaftGroupMembersOpBuilder()
                .setEndpoint(endpoints.get(update.getMember()))
                .setMode(
                        switch (update.getMode()) {
                            case ADD_LEARNER -> MembershipChangeMode.ADD_LEARNER;
                            case ADD_OR_PROMOTE_TO_FOLLOWER -> MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
                            case REMOVE_MEMBER -> MembershipChangeMode.REMOVE_MEMBER;
                            case MODE_UNSPECIFIED, UNRECOGNIZED ->
                                throw new IllegalArgumentException(
                                        "unknown membership change mode " + update.getModeValue());
                        })
                .setMembers(endpoints.get(update.getMembersList()))
                .setVotingMembers(endpoints.get(update.getVotingMembersList()))
                .build();
    }
}
