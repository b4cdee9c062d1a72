package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import io.microraft.RaftNode;
import io.microraft.report.RaftTerm;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets a leader know at once where a follower's log ends. Thread-safe.
 *
 * <p>A new leader begins at the end of its own log. A follower that lacks entries rejects the request, and MicroRaft 0.7 then
 * goes back by one entry ({@code AppendEntriesFailureResponseHandler}). For thousands of entries this took a minute, in which
 * nothing could be committed without that follower. {@link MicroRaftTransport} therefore names the newest entry that the
 * follower has taken. Here MicroRaft gets the responses to all the requests that it need not send any more.
 */
final class Rejections {
    /** A follower that lacks more entries than this is asked again. */
    static final int MOST = 10_000;

    private final RaftpbMapping mapping;

    /** By follower, because a second response to the same request would meet a leader that has gone on. */
    private final Map<Long, Rejected> latest = new ConcurrentHashMap<>();

    private record Rejected(long term, long nextIndex) {}

    Rejections(RaftpbMapping mapping) {
        this.mapping = mapping;
    }

    /**
     * Gives a rejection to the leader.
     *
     * @throws IOException if the message is corrupt
     */
    void handle(Message rejection, RaftNode leader) throws IOException {
        long newestTaken = rejection.getIndex();
        long nextIndex = rejection.getRejectHint();
        Rejected rejected = new Rejected(rejection.getTerm(), nextIndex);
        if (newestTaken > 0
                && leads(leader, rejection.getTerm())
                && !rejected.equals(latest.put(rejection.getFrom(), rejected))) {
            // Only the last response has the number of the request, without which MicroRaft sends no other one.
            Message.Builder unsent = rejection.toBuilder().setContext(ByteString.EMPTY);
            long end = Math.max(newestTaken + 2, nextIndex - MOST);
            for (; nextIndex > end; nextIndex--) {
                leader.handle(mapping.read(unsent.setRejectHint(nextIndex).build()));
            }
        }
        leader.handle(
                mapping.read(rejection.toBuilder().setRejectHint(nextIndex).build()));
    }

    /** A node that has lost the lead would log a warning for each response. */
    private static boolean leads(RaftNode node, long term) {
        RaftTerm current = node.getTerm();
        return current.getTerm() == term && node.getLocalEndpoint().equals(current.getLeaderEndpoint());
    }
}
