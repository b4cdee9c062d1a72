package dev.rafthttp.admin.events;

import dev.rafthttp.admin.http.PagedResponse;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Formats a reader's unread events as server-sent events, starting with the {@code run} event and any announcements.
 * Confined to the thread that writes the response.
 */
public final class EventPages implements PagedResponse.Pages {
    private final EventLog log;
    private final Optional<String> previousRun;
    private EventLog.Position seen;
    private boolean started;

    /**
     * @param previousRun the run ID of the last event that the reader received, if the process has restarted since then
     */
    EventPages(EventLog log, EventLog.Position seen, Optional<String> previousRun) {
        this.log = log;
        this.seen = seen;
        this.previousRun = previousRun;
    }

    @Override
    public byte[] next() {
        StringBuilder page = new StringBuilder();
        if (!started) {
            started = true;
            begin(page);
        }
        EventLog.Page unread = log.after(seen);
        if (unread.missed() > 0) {
            append(page, seen, "missed", "{\"events\":" + unread.missed() + "}");
        }
        for (EventLog.Event event : unread.events()) {
            append(page, event.at(), event.kind(), event.data());
        }
        seen = unread.end();
        if (log.end().isAfter(seen)) {
            log.signalReaders();
        }
        return page.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** A comment, in the format of server-sent events. Without an empty line, it ends no event in a simple parser. */
    @Override
    public String keepAlive() {
        return ": keep-alive\n";
    }

    private void begin(StringBuilder page) {
        append(page, seen, "run", log.runData(previousRun));
        log.announced().stream()
                .filter(event -> !event.at().isAfter(seen))
                .forEach(event -> append(page, seen, event.kind(), event.data()));
    }

    /** @param at the position from which a reader resumes after this event */
    private void append(StringBuilder page, EventLog.Position at, String kind, String data) {
        page.append("id: ").append(log.id(at)).append('\n');
        page.append("event: ").append(kind).append('\n');
        page.append("data: ").append(data).append("\n\n");
    }
}
