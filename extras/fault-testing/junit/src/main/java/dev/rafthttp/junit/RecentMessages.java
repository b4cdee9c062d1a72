package dev.rafthttp.junit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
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
    /** Number of messages to retain. This is enough to show an election without making the failure report too long. */
    private static final int MAX_MESSAGES = 200;

    @GuardedBy("this") private final Deque<TimedMessage> recent = new ArrayDeque<>();

    // Guarded by this, but used in lambdas, which Error Prone cannot check.
    private final Map<MessageType, Message> latestByType = new EnumMap<>(MessageType.class);

    private @Nullable Message latestFromLeader;

    private record TimedMessage(Instant time, Message message) {
        @Override
        public String toString() {
            return MessageText.line(time, RoutedMessage.of(message));
        }
    }

    synchronized void add(Message message) {
        recent.add(new TimedMessage(Instant.now(), message));
        if (recent.size() > MAX_MESSAGES) {
            recent.remove();
        }
        latestByType.put(message.getType(), message);
        boolean fromLeader = message.getType() == MessageType.MsgHeartbeat || message.getType() == MessageType.MsgApp;
        Message known = latestFromLeader;
        if (fromLeader && (known == null || message.getTerm() >= known.getTerm())) {
            latestFromLeader = message;
        }
        notifyAll();
    }

    /** Makes {@link #awaitType} ignore all messages recorded so far. */
    synchronized void clearTypes() {
        latestByType.clear();
    }

    /** Waits for a message of the given type and returns the most recent one, or empty on timeout. */
    Optional<Message> awaitType(MessageType type, Duration timeout) throws InterruptedException {
        return await(() -> Optional.ofNullable(latestByType.get(type)), timeout);
    }

    /**
     * Waits until the latest message from the current leader matches the predicate. Returns that message, or empty on
     * timeout. The current leader is the leader of the highest observed term.
     */
    Optional<Message> awaitLeader(Predicate<Message> condition, Duration timeout) throws InterruptedException {
        return await(() -> Optional.ofNullable(latestFromLeader).filter(condition), timeout);
    }

    private synchronized Optional<Message> await(Supplier<Optional<Message>> condition, Duration timeout)
            throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            Optional<Message> found = condition.get();
            long remainingNanos = deadline - System.nanoTime();
            if (found.isPresent() || remainingNanos <= 0) {
                return found;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
    }

    @Override
    public synchronized String toString() {
        return recent.stream().map(TimedMessage::toString).collect(Collectors.joining("\n"));
    }
}
