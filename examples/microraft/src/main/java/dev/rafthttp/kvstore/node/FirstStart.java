package dev.rafthttp.kvstore.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.store.DataDirectory;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Decides whether a member without data is new, or has lost its disk. A container has the same options at every start,
 * so the member asks the others, which is possible because the membership is fixed. Thread-safe.
 *
 * <ol>
 *   <li>A member creates its store when every other member has said that it uses none.
 *   <li>It starts Raft when every other member has a store, so nobody needs the first step afterward.
 * </ol>
 *
 * <p>A member that runs Raft does not answer, but its Raft messages show that all members once had a store. One that
 * has none now has lost it.
 */
final class FirstStart {
    private final MemberId local;
    private final List<MemberId> others;
    private final DataDirectory data;

    /** An answer counts only if it repeats this number, because one to an earlier process may be out of date. */
    private final long nonce = new SecureRandom().nextLong(1, Long.MAX_VALUE);

    private final Map<MemberId, Announcement> announcements = new HashMap<>();
    private boolean hasRaftStarted;

    /**
     * What a member that has yet to start Raft sends to each other one. It travels as a rejected pre-vote of term 0,
     * which has no effect on a member that has started meanwhile. A real one has no index.
     */
    private record Announcement(long nonce, long recipientsNonce, boolean hasStore) {
        static Announcement of(Message message) {
            return new Announcement(message.getIndex(), message.getRejectHint(), message.getLogTerm() == 1);
        }

        static boolean isOne(Message message) {
            return message.getType() == MessageType.MsgPreVoteResp && message.getIndex() != 0;
        }

        Message toMessage(MemberId from, MemberId to) {
            return Message.newBuilder()
                    .setType(MessageType.MsgPreVoteResp)
                    .setReject(true)
                    .setFrom(from.value())
                    .setTo(to.value())
                    .setIndex(nonce)
                    .setRejectHint(recipientsNonce)
                    .setLogTerm(hasStore ? 1 : 0)
                    .build();
        }
    }

    FirstStart(MemberId local, List<MemberId> members, DataDirectory data) {
        this.local = local;
        this.data = data;
        others = members.stream().filter(member -> !member.equals(local)).toList();
    }

    synchronized void receive(Envelope envelope) {
        if (Announcement.isOne(envelope.message())) {
            announcements.put(envelope.peer(), Announcement.of(envelope.message()));
        } else {
            hasRaftStarted = true;
        }
    }

    /**
     * Creates the store if that is safe, and tells the others. Call it repeatedly from one thread, because messages may
     * be lost.
     *
     * @return the members whose answer is still needed, or none if Raft may start
     * @throws IOException if the member has lost its store, or cannot create it
     */
    List<MemberId> advance(Consumer<Message> network) throws IOException {
        if (!data.hasStore()) {
            List<MemberId> awaited = awaited(false);
            if (!awaited.isEmpty()) {
                announce(network, false);
                return awaited;
            }
            data.createStore();
        }
        announce(network, true);
        return awaited(true);
    }

    private void announce(Consumer<Message> network, boolean hasStore) {
        others.forEach(other -> network.accept(announcementFor(other, hasStore).toMessage(local, other)));
    }

    private synchronized List<MemberId> awaited(boolean hasStore) throws IOException {
        if (hasRaftStarted && !hasStore) {
            throw data.lost("it has no store, but the cluster has already started");
        }
        return others.stream()
                .filter(other -> !hasRaftStarted && !hasAnswered(other, hasStore))
                .toList();
    }

    private boolean hasAnswered(MemberId member, boolean needsStore) {
        Announcement last = announcements.get(member);
        return last != null && last.recipientsNonce == nonce && (last.hasStore || !needsStore);
    }

    private synchronized Announcement announcementFor(MemberId member, boolean hasStore) {
        Announcement last = announcements.get(member);
        return new Announcement(nonce, last == null ? 0 : last.nonce, hasStore);
    }
}
