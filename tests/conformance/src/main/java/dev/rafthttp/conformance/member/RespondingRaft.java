package dev.rafthttp.conformance.member;

import com.google.protobuf.ByteString;
import dev.rafthttp.conformance.wire.FrameReader;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.ConfChange;
import dev.rafthttp.raftpb.ConfChangeType;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Observes a Raft node that is embedded in the implementation, as in etcd. The suite acts as the leader and infers
 * delivery from the responses to its MsgHeartbeat and MsgApp messages. Other message types are not observable.
 */
final class RespondingRaft implements Raft {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    /** A new three-member cluster starts with one configuration entry per member. */
    private static final long FIRST_INDEX = 3;

    private static final long FIRST_TERM = 1;

    private final Ids ids;
    private final SimulatedMember peer;
    private final StreamFollower follower;
    private boolean isOtherRemoved;

    RespondingRaft(int port, Request request, Ids ids, SimulatedMember peer, Consumer<Delivery> delivered)
            throws IOException, InterruptedException {
        this.ids = ids;
        this.peer = peer;
        this.follower = new StreamFollower(
                port,
                request,
                body -> new FrameReader(body, StreamKind.MESSAGE, ids.member(), ids.peer()),
                message -> Delivery.ofResponse(message).ifPresent(delivered));
        follower.awaitAttached(START_TIMEOUT);
    }

    @Override
    public boolean exposesMessages() {
        return false;
    }

    @Override
    public boolean canRemove() {
        return true;
    }

    /** Commits an entry that removes the member. */
    @Override
    public void removeOther(long term) throws IOException, InterruptedException {
        if (isOtherRemoved) {
            return;
        }
        ByteString change = ConfChange.newBuilder()
                .setId(FIRST_INDEX)
                .setType(ConfChangeType.ConfChangeRemoveNode)
                .setNodeId(ids.other())
                .build()
                .toByteString();
        byte[] entry = Entry.newBuilder()
                .setType(EntryType.EntryConfChange)
                .setTerm(term)
                .setIndex(FIRST_INDEX + 1)
                .setData(change)
                .build()
                .toByteArray();
        byte[] message = RaftMessage.of(MessageType.MsgApp, ids.peer(), ids.member())
                .term(term)
                .logTerm(FIRST_TERM)
                .index(FIRST_INDEX)
                .entry(entry)
                .commit(FIRST_INDEX + 1)
                .bytes();
        try (Feed feed = peer.claim(StreamKind.MSGAPP, START_TIMEOUT)) {
            feed.write(Frames.msgApp(message));
            isOtherRemoved = true;
            // Wait briefly, because the member responds before it applies the entry.
            feed.endsWithin(Duration.ofMillis(500));
        }
    }

    @Override
    public void close() throws IOException {
        follower.close();
    }
}
