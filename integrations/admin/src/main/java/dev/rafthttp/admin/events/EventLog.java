package dev.rafthttp.admin.events;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.json.Documents;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory log of recent events for {@code GET /v1/events}. A reader can resume after a short disconnect without
 * losing events. After a longer disconnect, the reader is told how many events it missed. Events are stored in separate
 * {@link Buffer}s, so that frequent events do not evict rare ones.
 *
 * <p>Thread-safe. Listeners are invoked without holding the lock.
 */
public final class EventLog {
    /** Default buffer capacity, which is enough to hold several hours of peer connection events. */
    public static final int CAPACITY = 1024;

    /**
     * Maximum total payload length of a page, in characters. The event that reaches this limit is the last one in its
     * page. The limit bounds the memory retained for a slow reader.
     */
    private static final int PAGE_CHARACTERS = 64 << 10;

    /** Matches the output of {@link #id}: a run ID followed by a position. */
    private static final Pattern ID = Pattern.compile("([0-9a-f]{16})-([0-9]{1,18})-([0-9]{1,18})");

    /** A random ID that changes on every process start, so that event IDs are unique across restarts. */
    private final String run = String.format(Locale.ROOT, "%016x", new SecureRandom().nextLong());

    private final Instant started = Instant.now();

    @GuardedBy("this") private final List<Buffer> buffers = new ArrayList<>();

    @GuardedBy("this") private Position end = Position.START;

    @GuardedBy("this") private final Map<String, Event> announced = new LinkedHashMap<>();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    /**
     * A reader's cursor between two events.
     *
     * @param number the number of preceding events
     * @param counted the number of preceding events that are reported as missed if they are evicted before being read
     */
    public record Position(long number, long counted) {
        /** The position before the first event. */
        public static final Position START = new Position(0, 0);

        private Position next(boolean isCounted) {
            return new Position(number + 1, isCounted ? counted + 1 : counted);
        }

        boolean isAfter(Position other) {
            return number > other.number;
        }
    }

    /**
     * A logged event.
     *
     * @param at the position after the event
     * @param isCounted whether the event is reported as missed if it is evicted before being read
     * @param kind the event name
     * @param data the payload as single-line JSON
     */
    public record Event(Position at, boolean isCounted, String kind, String data) {}

    /**
     * A page of unread events.
     *
     * @param missed the number of unread events that were evicted
     * @param events the events, oldest first
     * @param end the position after the last event
     */
    public record Page(long missed, List<Event> events, Position end) {}

    private record Draining(double graceSeconds) {}

    /** The payload of the {@code run} event, which is the first event in every response. */
    private record Run(String run, Instant started, Optional<String> previousRun) {}

    /**
     * A bounded buffer that evicts events independently of the other buffers. There are two kinds. One retains the most
     * recent events and reports evicted events as missed. The other retains only the latest event for each subject, and
     * does not report superseded events as missed.
     */
    public final class Buffer {
        private final boolean newestOnly;
        private final int capacity;
        private final LinkedHashMap<Object, Event> retained = new LinkedHashMap<>();

        private Buffer(boolean newestOnly, int capacity) {
            this.newestOnly = newestOnly;
            this.capacity = capacity;
        }

        /**
         * Adds an event with the current timestamp.
         *
         * @param subject the key under which the event supersedes earlier ones
         * @param data a record or a JSON object
         */
        public void add(String kind, String subject, Object data) {
            add(kind, subject, data, Instant.now());
        }

        /** Adds an event that happened at an earlier time. */
        public void add(String kind, String subject, Object data, Instant time) {
            EventLog.this.add(this, kind, subject, data, time, false);
        }

        /** Adds an event, using its kind as the subject. */
        public void add(String kind, Object data) {
            add(kind, kind, data);
        }

        /**
         * Adds an event that is replayed to each new reader after the {@code run} event. A later announcement of the
         * same kind replaces it.
         */
        public void announce(String kind, Object data) {
            EventLog.this.add(this, kind, kind, data, Instant.now(), true);
        }

        /** Removes the event for a subject. */
        public void forget(String subject) {
            synchronized (EventLog.this) {
                retained.remove(subject);
            }
        }

        private void keep(String subject, Event event) {
            Object key = newestOnly ? subject : event.at();
            // Remove the old entry first, because put() would keep its position in the insertion order.
            retained.remove(key);
            retained.put(key, event);
            if (retained.size() > capacity) {
                retained.remove(retained.keySet().iterator().next());
            }
        }
    }

    /** Creates a buffer that retains the last {@value #CAPACITY} events. */
    public Buffer newBuffer() {
        return newBuffer(CAPACITY);
    }

    /** Creates a buffer that retains the last {@code capacity} events. */
    public Buffer newBuffer(int capacity) {
        return buffer(false, capacity);
    }

    /** Creates a buffer that retains the latest event per subject, for up to {@value #CAPACITY} subjects. */
    public Buffer newLatestOnlyBuffer() {
        return newLatestOnlyBuffer(CAPACITY);
    }

    /** Creates a buffer that retains the latest event per subject, for up to {@code capacity} subjects. */
    public Buffer newLatestOnlyBuffer(int capacity) {
        return buffer(true, capacity);
    }

    private synchronized Buffer buffer(boolean newestOnly, int capacity) {
        Buffer buffer = new Buffer(newestOnly, capacity);
        buffers.add(buffer);
        return buffer;
    }

    private void add(Buffer buffer, String kind, String subject, Object data, Instant time, boolean isAnnounced) {
        JsonObject json = Documents.object(data);
        json.addProperty("time", time.toString());
        String line = Documents.line(json);
        synchronized (this) {
            boolean isCounted = !buffer.newestOnly;
            end = end.next(isCounted);
            Event event = new Event(end, isCounted, kind, line);
            buffer.keep(subject, event);
            if (isAnnounced) {
                announced.put(kind, event);
            }
        }
        signalReaders();
    }

    void signalReaders() {
        listeners.forEach(Runnable::run);
    }

    /** Announces that the process will shut down within the grace period. */
    public void draining(Duration grace) {
        newBuffer(1).announce("draining", new Draining(grace.toMillis() / 1000.0));
    }

    /** Adds a listener to run after each event is added. It runs on the adding thread and must not block. */
    void listener(Runnable listener) {
        listeners.add(listener);
    }

    /** Returns the position after the latest event. */
    synchronized Position end() {
        return end;
    }

    /**
     * Returns the next page of retained events after the given position. The page also reports how many events in its
     * range were evicted before they could be read.
     */
    public synchronized Page after(Position seen) {
        List<Event> unread = new ArrayList<>();
        if (end.isAfter(seen)) {
            for (Buffer buffer : buffers) {
                buffer.retained.values().stream()
                        .filter(event -> event.at().isAfter(seen))
                        .forEach(unread::add);
            }
            unread.sort(Comparator.comparingLong(event -> event.at().number()));
        }
        int count = 0;
        for (long characters = 0; count < unread.size() && characters < PAGE_CHARACTERS; count++) {
            characters += unread.get(count).data().length();
        }
        List<Event> events = List.copyOf(unread.subList(0, count));
        Position pageEnd = count < unread.size() ? events.get(count - 1).at() : end;
        long retained = events.stream().filter(Event::isCounted).count();
        return new Page(pageEnd.counted() - seen.counted() - retained, events, pageEnd);
    }

    /** Returns the events to replay to each new reader. */
    synchronized List<Event> announced() {
        return List.copyOf(announced.values());
    }

    /** Returns the ID of this process run. */
    public String run() {
        return run;
    }

    /**
     * Returns the payload of the {@code run} event as single-line JSON.
     *
     * @param previousRun the run of the reader's last event, if it differs from the current run
     */
    String runData(Optional<String> previousRun) {
        return Documents.line(Documents.object(new Run(run, started, previousRun)));
    }

    /** Returns the SSE event ID for a position. */
    public String id(Position at) {
        return run + "-" + at.number() + "-" + at.counted();
    }

    /**
     * Creates the page source for a new reader.
     *
     * @param lastId the reader's {@code Last-Event-ID}, or null to receive only new events. An ID from another run
     *     replays all retained events
     * @throws IllegalArgumentException if the ID is malformed
     */
    public EventPages pages(@Nullable String lastId) {
        if (lastId == null) {
            return new EventPages(this, end(), Optional.empty());
        }
        Matcher id = ID.matcher(lastId);
        if (!id.matches()) {
            throw new IllegalArgumentException(
                    "invalid Last-Event-ID " + lastId + ": expected an event ID such as " + id(end()));
        }
        if (!id.group(1).equals(run)) {
            return new EventPages(this, Position.START, Optional.of(id.group(1)));
        }
        Position now = end();
        long number = Long.parseLong(id.group(2));
        long counted = Long.parseLong(id.group(3));
        // If the ID is ahead of the log, start at the end of the log. Otherwise the reader would skip new events until
        // the log reached that ID.
        return new EventPages(
                this,
                number > now.number() || counted > now.counted() ? now : new Position(number, counted),
                Optional.empty());
    }
}
