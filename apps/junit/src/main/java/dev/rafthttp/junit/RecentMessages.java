package dev.rafthttp.junit;

import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Records recent messages for failure reports, and lets tests wait for specific messages. Guarded by {@code this}. */
final class RecentMessages {
    /** Enough to show an election while fitting on a few screens. */
    private static final int MAX = 200;

    private final Deque<Seen> newest = new ArrayDeque<>();
    private final Map<MessageType, Message> newestOfTypes = new EnumMap<>(MessageType.class);
    private @Nullable Message newestOfLeader;

    private record Seen(Instant time, Message message) {
        @Override
        public String toString() {
            return time + "  " + MessageText.line(message, message.getSerializedSize());
        }
    }

    synchronized void saw(Message message) {
        newest.add(new Seen(Instant.now(), message));
        if (newest.size() > MAX) {
            newest.remove();
        }
        newestOfTypes.put(message.getType(), message);
        boolean isLeaders = message.getType() == MessageType.MsgHeartbeat || message.getType() == MessageType.MsgApp;
        Message known = newestOfLeader;
        if (isLeaders && (known == null || message.getTerm() >= known.getTerm())) {
            newestOfLeader = message;
        }
        notifyAll();
    }

    /** Makes {@link #awaitType} ignore all messages recorded so far. */
    synchronized void forgetTypes() {
        newestOfTypes.clear();
    }

    /** Waits for a message of the given type and returns the most recent one, or empty on timeout. */
    Optional<Message> awaitType(MessageType type, Duration longest) throws InterruptedException {
        return await(() -> Optional.ofNullable(newestOfTypes.get(type)), longest);
    }

    /** Waits until the latest leader message of the highest term matches the predicate. Returns empty on timeout. */
    Optional<Message> awaitLeader(Predicate<Message> wanted, Duration longest) throws InterruptedException {
        return await(() -> Optional.ofNullable(newestOfLeader).filter(wanted), longest);
    }

    private synchronized Optional<Message> await(Supplier<Optional<Message>> wanted, Duration longest)
            throws InterruptedException {
        long end = System.nanoTime() + longest.toNanos();
        while (true) {
            Optional<Message> found = wanted.get();
            long leftNanos = end - System.nanoTime();
            if (found.isPresent() || leftNanos <= 0) {
                return found;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
    }

    @Override
    public synchronized String toString() {
        return newest.stream().map(Seen::toString).collect(Collectors.joining("\n"));
    }
}
