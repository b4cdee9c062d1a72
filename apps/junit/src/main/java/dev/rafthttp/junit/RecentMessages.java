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

/** The newest messages, for people who look at a failed test, and for tests that wait for one. Guarded by its own lock. */
final class RecentMessages {
    /** What fits on a few screens, and shows an election. */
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

    /** Lets {@link #awaitType} wait for messages that pass from now on. */
    synchronized void forgetTypes() {
        newestOfTypes.clear();
    }

    /** The newest message of a type; empty if there is none in time. */
    Optional<Message> awaitType(MessageType type, Duration longest) throws InterruptedException {
        return await(() -> Optional.ofNullable(newestOfTypes.get(type)), longest);
    }

    /** The newest message that only a leader sends, of the highest term, if that leader is wanted; empty if there is none in time. */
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
