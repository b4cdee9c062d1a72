package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import dev.rafthttp.microraft.proto.GroupMembers;
import dev.rafthttp.microraft.proto.MessageContext;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.message.RaftMessage;
import java.io.IOException;

/**
 * Converts MicroRaft's messages and log entries into raftpb's and back, without loss. Everything that etcd's Raft also
 * has, such as term, from and to, is in raftpb's fields:
 *
 * <table>
 * <caption>the mapping</caption>
 * <tr><th>MicroRaft</th><th>raftpb</th></tr>
 * <tr><td>AppendEntriesRequest</td><td>MsgApp: index and logTerm of the previous entry, entries, commit. Without
 * entries it becomes MsgHeartbeat, which is urgent. It may overtake a MsgApp: MicroRaft responds according to the state of the
 * log, not by the order of requests</td></tr>
 * <tr><td>AppendEntriesSuccessResponse</td><td>MsgAppResp: index of the last entry that was taken</td></tr>
 * <tr><td>AppendEntriesFailureResponse</td><td>MsgAppResp: reject; rejectHint is the next expected index.
 * {@link MicroRaftTransport} adds the index of the newest entry that the member has taken</td></tr>
 * <tr><td>VoteRequest</td><td>MsgVote: index, logTerm; context "CampaignTransfer" if it is not sticky</td></tr>
 * <tr><td>VoteResponse</td><td>MsgVoteResp: reject</td></tr>
 * <tr><td>PreVoteRequest, PreVoteResponse</td><td>MsgPreVote, MsgPreVoteResp: as for votes</td></tr>
 * <tr><td>TriggerLeaderElectionRequest</td><td>MsgTimeoutNow: index, logTerm</td></tr>
 * <tr><td>InstallSnapshotRequest</td><td>MsgSnap: the chunk in the snapshot's data; index, term and members in its
 * metadata. It is posted, so that no append or heartbeat waits behind a chunk</td></tr>
 * <tr><td>InstallSnapshotResponse</td><td>MsgAppResp: index of the snapshot; its context asks for a chunk</td></tr>
 * <tr><td>LogEntry</td><td>EntryNormal: the operation in its data. EntryConfChange if it changes the group's
 * members</td></tr>
 * </table>
 *
 * <p>Everything that only MicroRaft has, such as sequence numbers, is in the message's context, as a
 * {@link MessageContext}. All endpoints must be {@link MemberEndpoint}s. Their URLs are sent with each
 * change of the members and with each snapshot. Immutable.
 */
public final class RaftpbMapping {
    private final RaftModelFactory models;
    private final LogEntries entries;
    private final ToRaftpb toRaftpb;
    private final FromRaftpb fromRaftpb;

    /**
     * Converts the messages of one group.
     *
     * @param groupId the group's ID. It is not in the messages: the cluster ID or an envelope tells the group
     * @param models creates MicroRaft's messages and entries
     * @param operations converts the content of entries and chunks
     */
    public RaftpbMapping(Object groupId, RaftModelFactory models, OperationCodec operations) {
        this.models = models;
        entries = new LogEntries(models, operations);
        toRaftpb = new ToRaftpb(groupId, entries, operations);
        fromRaftpb = new FromRaftpb(groupId, models, entries, operations);
    }

    /**
     * Converts a message that is to be sent.
     *
     * @throws IllegalArgumentException if the message is for another group or of an unknown class, if an endpoint is
     *     not a {@link MemberEndpoint}, or if {@link OperationCodec} does not know an operation
     */
    public Message write(RaftEndpoint to, RaftMessage message) {
        return toRaftpb.write(to, message);
    }

    /**
     * The inverse of {@link #write(RaftEndpoint, RaftMessage)}.
     *
     * @throws IllegalArgumentException if MicroRaft has no message for that type, or if a term has more than
     *     MicroRaft's 31 bits
     * @throws IOException if the context, an entry or a snapshot is corrupt
     */
    public RaftMessage read(Message message) throws IOException {
        return fromRaftpb.read(message);
    }

    /**
     * Converts an entry as for a message. A store can keep entries in this form.
     *
     * @throws IllegalArgumentException if {@link OperationCodec} does not know the operation
     */
    public Entry write(LogEntry entry) {
        return entries.write(entry);
    }

    /**
     * The inverse of {@link #write(LogEntry)}.
     *
     * @throws IllegalArgumentException if MicroRaft has no such type of entry, or if the term is out of range
     * @throws IOException if its data is corrupt
     */
    public LogEntry read(Entry entry) throws IOException {
        return entries.read(entry);
    }

    /** Converts members, with their URLs, for a store: the initial members, and those of a snapshot. */
    public ByteString writeMembers(RaftGroupMembersView members) {
        return GroupMembers.newBuilder()
                .setLogIndex(members.getLogIndex())
                .addAllMembers(MemberEndpoint.idsOf(members.getMembers()))
                .addAllVotingMembers(MemberEndpoint.idsOf(members.getVotingMembers()))
                .addAllUrls(Endpoints.urlsOf(members.getMembers()))
                .build()
                .toByteString();
    }

    /**
     * The inverse of {@link #writeMembers}.
     *
     * @throws IOException if the bytes are corrupt
     */
    public RaftGroupMembersView readMembers(ByteString bytes) throws IOException {
        GroupMembers members = GroupMembers.parseFrom(bytes);
        Endpoints endpoints = new Endpoints(members.getUrlsList());
        return models.createRaftGroupMembersViewBuilder()
                .setLogIndex(members.getLogIndex())
                .setMembers(endpoints.get(members.getMembersList()))
                .setVotingMembers(endpoints.get(members.getVotingMembersList()))
                .build();
    }
}
