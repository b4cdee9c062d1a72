package dev.rafthttp.internal.peer;

import dev.rafthttp.StreamType;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses between two processes that use the same member ID. A new stream normally replaces the old one, so that a
 * restarted member connects at once. The exceptions rest on evidence that the other process exists:
 *
 * <ol>
 *   <li>The process that responds to probes at the peer's URL is always accepted, and its streams are never replaced by
 *       another's.
 *   <li>While a process sends on its message stream, all others are rejected.
 *   <li>A process that dials again after its stream was replaced has evidently not restarted. It regains its streams
 *       and keeps them. This covers etcd's dialect, where nothing else shows that a reader is alive.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class DuplicateMemberDetector {
    private final Predicate<StreamType> isOpen;
    private final BooleanSupplier isMessageStreamAlive;

    /** The process that was last accepted on each lane. */
    private final Map<StreamType, StreamOrigin> accepted = new EnumMap<>(StreamType.class);

    private @Nullable String probedDigest;
    private @Nullable StreamOrigin lastReplaced;
    private @Nullable StreamOrigin lastReturned;
    private @Nullable StreamOrigin lastRejected;

    /**
     * @param isOpen whether the stream that the peer dialed on a lane is open
     * @param isMessageStreamAlive whether the message stream that the peer dialed has delivered anything recently
     */
    DuplicateMemberDetector(Predicate<StreamType> isOpen, BooleanSupplier isMessageStreamAlive) {
        this.isOpen = isOpen;
        this.isMessageStreamAlive = isMessageStreamAlive;
    }

    /** Records the {@code X-Rafthttp-Instance-Digest} of a probe response; null if it had none. */
    public synchronized void probed(@Nullable String instanceDigest) {
        probedDigest = instanceDigest;
    }

    /**
     * Assigns a lane to the requesting process. If another process has priority, returns that process instead, and the
     * request must be rejected.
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

    /** Returns whether a lane's stream is open and was dialed by a process without an instance ID, such as etcd. */
    synchronized boolean isDialedByEtcd(StreamType type) {
        StreamOrigin holder = accepted.get(type);
        return holder != null && isOpen.test(type) && holder.instance().isEmpty();
    }

    private @Nullable StreamOrigin otherHolder(StreamType type, StreamOrigin origin) {
        StreamOrigin holder = accepted.get(type);
        return holder != null && isOpen.test(type) && !holder.isSameProcessAs(origin) ? holder : null;
    }

    private boolean isProbed(StreamOrigin origin) {
        return probedDigest != null && probedDigest.equals(StreamOrigin.digestOf(origin.instance()));
    }
}
