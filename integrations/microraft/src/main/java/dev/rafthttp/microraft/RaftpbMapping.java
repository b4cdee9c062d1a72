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
 * Converts losslessly between MicroRaft and raftpb messages and log entries. Values that also exist in etcd's Raft,
 * such as term, from and to, use the corresponding raftpb fields:
 *
 * <table>
 * <caption>Message mapping</caption>
 * <tr><th>MicroRaft</th><th>raftpb</th></tr>
 * <tr><td>AppendEntriesRequest</td><td>MsgApp: index and logTerm of the previous entry, entries, commit. A request
 * without entries becomes an urgent MsgHeartbeat. It may safely overtake a MsgApp, because MicroRaft's response depends
 * only on the log state</td></tr>
 * <tr><td>AppendEntriesSuccessResponse</td><td>MsgAppResp: index of the last accepted entry</td></tr>
 * <tr><td>AppendEntriesFailureResponse</td><td>MsgAppResp: reject; rejectHint is the next expected index. A replica
 * adds the index after which the leader should continue</td></tr>
 * <tr><td>VoteRequest</td><td>MsgVote: index, logTerm; context "CampaignTransfer" if it is not sticky</td></tr>
 * <tr><td>VoteResponse</td><td>MsgVoteResp: reject</td></tr>
 * <tr><td>PreVoteRequest, PreVoteResponse</td><td>MsgPreVote, MsgPreVoteResp: as for votes</td></tr>
 * <tr><td>TriggerLeaderElectionRequest</td><td>MsgTimeoutNow: index, logTerm</td></tr>
 * <tr><td>InstallSnapshotRequest</td><td>MsgSnap: the chunk in the snapshot data; index, term and members in the
 * metadata. Sent by POST, so that chunks do not delay appends or heartbeats</td></tr>
 * <tr><td>InstallSnapshotResponse</td><td>MsgAppResp: the snapshot index; the context requests a chunk</td></tr>
 * <tr><td>LogEntry</td><td>EntryNormal with the operation as data, or EntryConfChange for a membership change</td></tr>
 * </table>
 *
 * <p>MicroRaft-specific values, such as sequence numbers, are encoded in the message context as a {@link
 * MessageContext}. A leader omits the sequence numbers from steady appends, so that those fit
 * msgappv2's compact frame. All endpoints must be {@link MemberEndpoint}s. Their URLs are included in each membership
 * change and snapshot. Immutable.
 */
public final class RaftpbMapping {
    private final RaftModelFactory models;
    private final LogEntries entries;
    private final ToRaftpb toRaftpb;
    private final FromRaftpb fromRaftpb;

    /**
     * Creates a mapping for one group.
     *
     * @param groupId the group ID, which is not encoded in messages because the cluster ID or envelope identifies the
     *     group
     * @param models the factory for MicroRaft messages and entries
     * @param operations the codec for entry and chunk payloads
     */
    public RaftpbMapping(Object groupId, RaftModelFactory models, OperationCodec operations) {
        this.models = models;
        entries = new LogEntries(models, operations);
        toRaftpb = new ToRaftpb(groupId, entries, operations);
        fromRaftpb = new FromRaftpb(groupId, models, entries, operations);
    }

    /**
     * Converts an outbound message to raftpb.
     *
     * @throws IllegalArgumentException if the message belongs to another group or has an unknown class, an endpoint is
     *     not a {@link MemberEndpoint}, or the {@link OperationCodec} does not support an operation
     */
    public Message write(RaftEndpoint to, RaftMessage message) {
        return toRaftpb.write(to, message);
    }

    /**
     * Converts a received raftpb message to a MicroRaft message.
     *
     * @throws IllegalArgumentException if the type has no MicroRaft equivalent, or a term exceeds 31 bits
     * @throws IOException if the context, an entry or a snapshot is corrupt
     */
    public RaftMessage read(Message message) throws IOException {
        return fromRaftpb.read(message);
    }

    /**
     * Converts a log entry to raftpb. Stores can use this format as well.
     *
     * @throws IllegalArgumentException if the {@link OperationCodec} does not support the operation
     */
    public Entry write(LogEntry entry) {
        return entries.write(entry);
    }

    /**
     * Converts a raftpb entry to a MicroRaft log entry.
     *
     * @throws IllegalArgumentException if the entry type is unsupported or the term is out of range
     * @throws IOException if the entry data is corrupt
     */
    public LogEntry read(Entry entry) throws IOException {
        return entries.read(entry);
    }

    /** Serializes a member list, including URLs. Stores can use this for the initial members and for snapshots. */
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
     * Deserializes a member list produced by {@link #writeMembers}.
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
