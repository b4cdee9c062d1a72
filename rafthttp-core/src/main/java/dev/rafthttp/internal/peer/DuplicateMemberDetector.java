package dev.rafthttp.internal.peer;

import dev.rafthttp.Direction;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.util.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Notices when two processes claim to be the same peer, and then accepts only one of them.
 *
 * <p>Normally, a newer stream replaces an older one, so that a member that restarts is accepted at once. But no process
 * replaces the stream of another one that is alive: a process that has ended sends nothing.
 *
 * <p>With these rules alone, two processes would compete for ever for each stream that is lost or silent for a moment.
 * The sign of two processes is that they ask for open streams again and again, because the operating system closes the
 * streams of a process that has ended. Then the peer is duplicated. The process that had the streams first gets all of
 * them. Any other process is refused while the first has a stream, and until it has not asked for one for some time. When
 * no process has been refused for a longer time, the normal rule applies again.
 *
 * <p>A process is identified by the instance that its transport names. A process that names none, such as etcd, is
 * identified by its host and by the URLs that it announces, but not by the port, which differs for each connection. Two
 * such processes with the same host and the same URLs cannot be distinguished. Each of them may then keep some of the
 * streams.
 *
 * <p>A peer without an instance also seems duplicated if something between the members closes only the peer's end of a
 * stream, again and again. The peer is accepted when its older stream has been silent for too long and is closed.
 *
 * <p>All of that is a guess. If a probe has shown which process is at the peer's own URL, that process is never refused, and
 * no other one replaces its streams.
 *
 * <p>Any thread. Guarded by its own lock, which is taken when a peer asks for a stream, or posts while it is duplicated.
 */
final class DuplicateMemberDetector {
    /** A member that is cut off and comes back twice asks for fewer open streams than this, on both lanes together. */
    static final int MAX_WANTED = 5;

    static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A process that has lost its streams dials again within a second or two. */
    static final long GONE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Clock clock;
    private final BiPredicate<StreamType, Direction> isOpen;
    private final BiPredicate<StreamType, Direction> isAlive;

    /** The last process that was given each place. It holds the place while the stream is open. */
    private final Map<Slot, StreamOrigin> holders = new HashMap<>();

    private int wanted;
    private long windowStartNanos;
    private volatile boolean duplicated;

    /** When a process was refused last, or lost its streams. */
    private long lastRefusalNanos;

    /** The process that had the streams first; null if no other process ever asked for them. */
    private @Nullable StreamOrigin first;

    /** When that process asked for a stream last, or lost its first one. */
    private long firstSeenNanos;

    /** The digest of the instance at the peer's URL, from the last probe that got a response; null if that named none. */
    private volatile @Nullable String provedDigest;

    /** A place for one stream of the peer. */
    record Slot(StreamType type, Direction direction) {}

    /**
     * The decision about a requested stream.
     *
     * @param rival the process that has the peer's streams, so that this stream is refused; empty if it may be opened
     * @param losers streams of the other process, which are to be closed
     */
    record Decision(Optional<StreamOrigin> rival, List<Slot> losers) {}

    /**
     * @param isOpen whether a stream is open now
     * @param isAlive whether an open stream has brought something lately
     */
    DuplicateMemberDetector(
            Clock clock, BiPredicate<StreamType, Direction> isOpen, BiPredicate<StreamType, Direction> isAlive) {
        this.clock = clock;
        this.isOpen = isOpen;
        this.isAlive = isAlive;
        this.windowStartNanos = clock.nanoTime();
    }

    /** Decides about a requested stream, which would replace the one that is open. */
    synchronized Decision decide(StreamType type, Direction direction, StreamOrigin origin) {
        long now = clock.nanoTime();
        if (now - lastRefusalNanos > WINDOW_NANOS) {
            duplicated = false;
        }
        Slot slot = new Slot(type, direction);
        StreamOrigin present = holderOf(slot);
        if (isProved(origin)) {
            first = origin;
            firstSeenNanos = now;
            List<Slot> others = takeFromOthersThan(origin);
            holders.put(slot, origin);
            return new Decision(Optional.empty(), others);
        }
        List<Slot> losers = List.of();
        StreamOrigin rival = null;
        if (present != null && !present.isSameProcessAs(origin) && !duplicated) {
            losers = want(present, now);
            rival = isProved(present) || (present.isOtherThan(origin) && isAlive(present)) ? present : null;
        }
        if (duplicated) {
            rival = rivalOf(origin, holderOf(slot), now);
        }
        if (rival != null) {
            lastRefusalNanos = now;
            return new Decision(Optional.of(rival), losers);
        }
        holders.put(slot, origin);
        if (duplicated) {
            first = origin;
        }
        if (first != null && first.maySameProcessAs(origin)) {
            firstSeenNanos = now;
        }
        return new Decision(Optional.empty(), losers);
    }

    /** A probe of the peer's URL got a response, with this digest of an instance or without one. */
    void provedBy(@Nullable String digest) {
        provedDigest = digest;
    }

    /** Any of its streams shows that, because an idle msgapp stream is silent for seconds. */
    private boolean isAlive(StreamOrigin process) {
        return holders.entrySet().stream()
                .anyMatch(each -> each.getValue().maySameProcessAs(process)
                        && isAlive.test(each.getKey().type, each.getKey().direction));
    }

    private boolean isProved(StreamOrigin origin) {
        String digest = provedDigest;
        return digest != null && digest.equals(StreamOrigin.digestOf(origin.instance()));
    }

    /** Whether a process that names no instance, such as etcd, has asked for the stream that is open. */
    synchronized boolean isHeldWithoutInstance(StreamType type, Direction direction) {
        StreamOrigin holder = holderOf(new Slot(type, direction));
        return holder != null && holder.instance().isEmpty();
    }

    /**
     * The process that has a stream; null if that is not open. A stream is opened some time after the decision, and in the
     * meantime the same process asks for the next one.
     */
    private @Nullable StreamOrigin holderOf(Slot slot) {
        return isOpen.test(slot.type, slot.direction) ? holders.get(slot) : null;
    }

    /**
     * Counts an open stream for which another process asks. If that makes the peer duplicated, returns the streams that
     * the first process does not have.
     */
    private List<Slot> want(StreamOrigin present, long now) {
        if (now - windowStartNanos > WINDOW_NANOS) {
            windowStartNanos = now;
            wanted = 0;
        }
        StreamOrigin winner = first;
        if (winner == null || now - firstSeenNanos > WINDOW_NANOS || (isProved(present) && !isProved(winner))) {
            winner = present;
            first = winner;
            firstSeenNanos = now;
        }
        duplicated = ++wanted > MAX_WANTED;
        if (!duplicated) {
            return List.of();
        }
        lastRefusalNanos = now;
        return takeFromOthersThan(winner);
    }

    private List<Slot> takeFromOthersThan(StreamOrigin winner) {
        List<Slot> losers = new ArrayList<>();
        for (Slot slot : holders.keySet()) {
            StreamOrigin holder = holderOf(slot);
            if (holder != null && !holder.maySameProcessAs(winner) && !isProved(holder)) {
                losers.add(slot);
            }
        }
        losers.forEach(holders::remove);
        return losers;
    }

    /**
     * Decides about a post.
     *
     * @return the process that has the peer's streams, so that the post is refused; empty if the post may be taken
     */
    Optional<StreamOrigin> rivalOfPost(StreamOrigin origin) {
        return duplicated && !isProved(origin) ? openRivalOf(origin) : Optional.empty();
    }

    private synchronized Optional<StreamOrigin> openRivalOf(StreamOrigin origin) {
        long now = clock.nanoTime();
        if (!duplicated || now - lastRefusalNanos > WINDOW_NANOS) {
            return Optional.empty();
        }
        return Optional.ofNullable(rivalOf(origin, null, now));
    }

    private @Nullable StreamOrigin rivalOf(StreamOrigin origin, @Nullable StreamOrigin present, long now) {
        if (present != null && !present.isSameProcessAs(origin)) {
            return present;
        }
        StreamOrigin before = first;
        if (before != null && !before.maySameProcessAs(origin) && now - firstSeenNanos < GONE_NANOS) {
            return before;
        }
        for (Slot slot : holders.keySet()) {
            StreamOrigin holder = holderOf(slot);
            if (holder != null && !holder.maySameProcessAs(origin)) {
                return holder;
            }
        }
        return null;
    }
}
