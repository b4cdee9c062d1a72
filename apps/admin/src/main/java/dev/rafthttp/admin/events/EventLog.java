package dev.rafthttp.admin.events;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The events of this run of a command, for the readers of {@code GET /v1/events}. The newest events are kept. A reader
 * that was away for a short time therefore misses none, and a reader that was away for longer is told how many it
 * missed. Events are kept in {@link Buffer}s, so that frequent events do not push out rare ones.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while the listener is told.
 */
public final class EventLog {
    /** Events per buffer, by default. This is enough for hours in which peers come and go. */
    public static final int CAPACITY = 1024;

    /** An ID as {@link #id} makes it: a run, and a position in it. */
    private static final Pattern ID = Pattern.compile("([0-9a-f]{16})-([0-9]{1,18})-([0-9]{1,18})");

    /** The ID of this run. It is part of the events' IDs, which therefore differ from those of earlier runs. */
    private final String run = String.format(Locale.ROOT, "%016x", new SecureRandom().nextLong());

    private final Instant started = Instant.now();

    // The next three are guarded by this.
    private final List<Buffer> buffers = new ArrayList<>();
    private Position end = Position.START;
    private final Map<String, Event> announced = new LinkedHashMap<>();

    private volatile Runnable listener = () -> {};

    /**
     * A position between two events of this run. A reader at this position has seen everything before it.
     *
     * @param number how many events are before it
     * @param counted how many of these count as missed if a reader does not see them
     */
    public record Position(long number, long counted) {
        /** Before the first event. */
        public static final Position START = new Position(0, 0);

        private Position next(boolean isCounted) {
            return new Position(number + 1, isCounted ? counted + 1 : counted);
        }

        boolean isBehind(Position other) {
            return number > other.number;
        }
    }

    /**
     * An event.
     *
     * @param at the position after it
     * @param isCounted whether it counts as missed if a reader does not see it
     * @param kind the event's name
     * @param data JSON on one line
     */
    public record Event(Position at, boolean isCounted, String kind, String data) {}

    /**
     * The events that a reader has not seen yet.
     *
     * @param missed how many earlier events, which count as missed, are no longer kept
     * @param events the events, the oldest first
     * @param end the position after the last event
     */
    public record Page(long missed, List<Event> events, Position end) {}

    private record Draining(double graceSeconds) {}

    /** The first event of every response. */
    private record Run(String run, Instant started, Optional<String> previousRun) {}

    /**
     * Keeps the events of some kinds. Events of other buffers cannot push them out. There are two kinds of buffers. One
     * keeps its newest events, and a reader learns how many it missed. The other is for events that tell the state of a
     * subject: it keeps only the newest event per subject, and the older ones do not count as missed.
     */
    public final class Buffer {
        private final boolean newestOnly;
        private final int capacity;
        private final LinkedHashMap<Object, Event> kept = new LinkedHashMap<>();

        private Buffer(boolean newestOnly, int capacity) {
            this.newestOnly = newestOnly;
            this.capacity = capacity;
        }

        /**
         * Adds an event with the current time.
         *
         * @param subject what the event is about
         * @param data a record or a JSON object
         */
        public void add(String kind, String subject, Object data) {
            EventLog.this.add(this, kind, subject, data, false);
        }

        /** Adds an event to a buffer that does not distinguish subjects. */
        public void add(String kind, Object data) {
            add(kind, kind, data);
        }

        /** Adds an event that every later response repeats directly after the run. A newer one of its kind replaces it. */
        public void announce(String kind, Object data) {
            EventLog.this.add(this, kind, kind, data, true);
        }

        /** Forgets the event of a subject. */
        public void forget(String subject) {
            synchronized (EventLog.this) {
                kept.remove(subject);
            }
        }

        private void keep(String subject, Event event) {
            Object key = newestOnly ? subject : event.at();
            // Removed first, so that the new event is the last in order, and not in the place of the old one.
            kept.remove(key);
            kept.put(key, event);
            if (kept.size() > capacity) {
                kept.remove(kept.keySet().iterator().next());
            }
        }
    }

    /** Makes a buffer that keeps the newest {@value #CAPACITY} events. */
    public Buffer keepingAll() {
        return keepingAll(CAPACITY);
    }

    /** Makes a buffer that keeps so many of its newest events. */
    public Buffer keepingAll(int capacity) {
        return buffer(false, capacity);
    }

    /** Makes a buffer that keeps the newest event per subject, for up to {@value #CAPACITY} subjects. */
    public Buffer keepingNewest() {
        return buffer(true, CAPACITY);
    }

    private synchronized Buffer buffer(boolean newestOnly, int capacity) {
        Buffer buffer = new Buffer(newestOnly, capacity);
        buffers.add(buffer);
        return buffer;
    }

    private void add(Buffer buffer, String kind, String subject, Object data, boolean isAnnounced) {
        JsonObject json = Documents.object(data);
        json.addProperty("time", Instant.now().toString());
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
        listener.run();
    }

    /** Announces that this process shuts down within a grace period. */
    public void draining(Duration grace) {
        keepingAll(1).announce("draining", new Draining(grace.toMillis() / 1000.0));
    }

    /** Sets what is called after each event, on the event's thread. It must not block. */
    void listener(Runnable told) {
        listener = told;
    }

    /** The position after the newest event. */
    synchronized Position end() {
        return end;
    }

    /** The events after a position that are kept, and the number of those that are not. */
    public synchronized Page after(Position seen) {
        List<Event> some = new ArrayList<>();
        if (end.isBehind(seen)) {
            for (Buffer buffer : buffers) {
                buffer.kept.values().stream()
                        .filter(event -> event.at().isBehind(seen))
                        .forEach(some::add);
            }
            some.sort(Comparator.comparingLong(event -> event.at().number()));
        }
        long kept = some.stream().filter(Event::isCounted).count();
        return new Page(end.counted() - seen.counted() - kept, some, end);
    }

    /** The events that every response repeats after the run. */
    synchronized List<Event> announced() {
        return List.copyOf(announced.values());
    }

    /** The ID of this run. */
    public String run() {
        return run;
    }

    /**
     * The data of the first event of a response, as JSON on one line.
     *
     * @param previousRun the run whose events the reader saw last, if that was another one
     */
    String runData(Optional<String> previousRun) {
        return Documents.line(Documents.object(new Run(run, started, previousRun)));
    }

    /** The {@code Last-Event-ID} of a reader that has seen everything before a position. */
    public String id(Position at) {
        return run + "-" + at.number() + "-" + at.counted();
    }

    /**
     * The pages of a new reader.
     *
     * @param lastId the ID of the last event that the reader saw. If it is from another run, the reader gets all events
     *     that are kept of this run. If it is null, the reader gets only events from now on
     * @throws IllegalArgumentException if it is not an ID
     */
    public EventPages pages(@Nullable String lastId) {
        if (lastId == null) {
            return new EventPages(this, end(), Optional.empty());
        }
        Matcher id = ID.matcher(lastId);
        if (!id.matches()) {
            throw new IllegalArgumentException(
                    "Last-Event-ID " + lastId + ": expected the id of an event, as in " + id(end()));
        }
        if (!id.group(1).equals(run)) {
            return new EventPages(this, Position.START, Optional.of(id.group(1)));
        }
        Position now = end();
        long number = Long.parseLong(id.group(2));
        long counted = Long.parseLong(id.group(3));
        // This run has not given out an ID after its newest event. If it were accepted, the reader would miss all
        // events up to that ID.
        return new EventPages(
                this,
                number > now.number() || counted > now.counted() ? now : new Position(number, counted),
                Optional.empty());
    }
}
