package dev.rafthttp.internal.peer.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Incarnation;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses between two processes that use the same member ID. A new stream normally replaces the old one, so that a
 * restarted member can connect immediately. The following exceptions apply when there is evidence that both processes
 * are running:
 *
 * <ol>
 *   <li>The process that responds to probes at the peer's URL is always accepted, and no other process can replace its
 *       streams.
 *   <li>While one process is sending on its message stream, all other processes are rejected.
 *   <li>If a process dials again after its stream was replaced, it is still running. Its new streams are accepted and
 *       are not replaced again. This rule is needed for etcd's dialect, which has no other way to detect a live reader.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class DuplicateMemberDetector {
    private final Predicate<StreamType> isOpen;
    private final BooleanSupplier isMessageStreamAlive;

    /** The process that was last accepted on each lane. */
    @GuardedBy("this") private final Map<StreamType, StreamOrigin> accepted = new EnumMap<>(StreamType.class);

    @GuardedBy("this") private @Nullable Incarnation probed;

    @GuardedBy("this") private @Nullable StreamOrigin lastReplaced;

    @GuardedBy("this") private @Nullable StreamOrigin lastReturned;

    @GuardedBy("this") private @Nullable StreamOrigin lastRejected;

    /**
     * @param isOpen whether the stream that the peer dialed on a lane is open
     * @param isMessageStreamAlive whether the message stream that the peer dialed has delivered anything recently
     */
    public DuplicateMemberDetector(Predicate<StreamType> isOpen, BooleanSupplier isMessageStreamAlive) {
        this.isOpen = isOpen;
        this.isMessageStreamAlive = isMessageStreamAlive;
    }

    /** Records the incarnation that responded to a probe, or null if the response stated none. */
    public synchronized void probed(@Nullable Incarnation responder) {
        probed = responder;
    }

    /**
     * Assigns a lane to the requesting process, unless another process has priority.
     *
     * @return the process that has priority, in which case the caller must reject the request; empty if the lane was
     *     assigned
     */
    public synchronized Optional<StreamOrigin> claimStream(StreamType type, StreamOrigin origin) {
        StreamOrigin holder = otherHolder(type, origin);
        if (!isProbed(origin)) {
            StreamOrigin winner = holder != null && (isProbed(holder) || holder.isSameProcessAs(lastReturned))
                    ? holder
                    : isMessageStreamAlive.getAsBoolean() ? otherHolder(StreamType.MESSAGE, origin) : null;
            if (winner != null) {
                lastRejected = origin;
                return Optional.of(winner);
            }
        }
        if (holder != null) {
            if (origin.isSameProcessAs(lastReplaced)) {
                lastReturned = origin;
            }
            lastReplaced = holder;
        }
        accepted.put(type, origin);
        return Optional.empty();
    }

    /**
     * Checks a post. Returns the process that has priority over the sender, or empty if the post is allowed. A post is
     * rejected only if the sender's stream was also rejected.
     */
    public synchronized Optional<StreamOrigin> checkPost(StreamOrigin origin) {
        return origin.isSameProcessAs(lastRejected) && !isProbed(origin)
                ? Optional.ofNullable(otherHolder(StreamType.MESSAGE, origin))
                : Optional.empty();
    }

    /** Returns whether a lane's stream is open and was dialed by a process without an incarnation, such as etcd. */
    public synchronized boolean isDialedByEtcd(StreamType type) {
        StreamOrigin holder = accepted.get(type);
        return holder != null && isOpen.test(type) && holder.incarnation() == null;
    }

    @GuardedBy("this") private @Nullable StreamOrigin otherHolder(StreamType type, StreamOrigin origin) {
        StreamOrigin holder = accepted.get(type);
        return holder != null && isOpen.test(type) && !holder.isSameProcessAs(origin) ? holder : null;
    }

    @GuardedBy("this") private boolean isProbed(StreamOrigin origin) {
        return probed != null && probed.isSameProcessAs(origin.incarnation());
    }
}
