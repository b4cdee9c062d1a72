package dev.rafthttp.admin.extension;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import java.util.Set;
import java.util.function.Consumer;

/** Follows the sessions of a sidecar's node. A relay has none. Called with a lock held, so no method may block. */
public interface SessionListener {

    /**
     * Called before any message from the session's node is intercepted.
     *
     * @param inbox adds a message as if the envelope's peer had sent it. It does nothing once the session has ended
     */
    default void started(MemberId member, Consumer<Envelope> inbox) {}

    default void ended(MemberId member) {}

    /** Called whenever a member's node states the membership. */
    default void statedMembership(MemberId member, Set<MemberId> voters, Set<MemberId> learners) {}
}
