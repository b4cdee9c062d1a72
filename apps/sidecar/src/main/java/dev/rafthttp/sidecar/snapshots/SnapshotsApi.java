package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code /v1/snapshots}: accepts outgoing snapshots, and lists, serves and deletes received ones. */
public final class SnapshotsApi extends Handler.Abstract {
    static final String PATH = "/v1/snapshots";

    private static final Duration EXPIRY_PERIOD = Duration.ofMinutes(1);

    private final OutgoingSnapshots outgoing;
    private final ReceivedSnapshots received;
    private final Duration maxAge;

    private record Listing(List<Listed> snapshots) {}

    /** Group, term and index are decimal strings, as in JSON messages. */
    private record Listed(String id, Optional<String> group, String term, String index, long bytes, Instant stored) {
        static Listed of(FileSnapshotStore.Stored data) {
            FileSnapshotStore.Key key = data.key();
            return new Listed(
                    SnapshotIds.of(key),
                    Documents.group(key.group()),
                    Long.toUnsignedString(key.term()),
                    Long.toUnsignedString(key.index()),
                    data.bytes(),
                    data.lastModified());
        }
    }

    /** @param maxAge the age at which received data expires while this handler is running */
    public SnapshotsApi(OutgoingSnapshots outgoing, ReceivedSnapshots received, Duration maxAge) {
        this.outgoing = outgoing;
        this.received = received;
        this.maxAge = maxAge;
    }

    @Override
    protected void doStart() throws Exception {
        super.doStart();
        expire();
    }

    /** Deletes expired data, and reschedules itself until the server's scheduler stops. */
    private void expire() {
        getServer()
                .getScheduler()
                .schedule(
                        () -> getServer().getThreadPool().execute(this::expire),
                        maxAge.compareTo(EXPIRY_PERIOD) < 0 ? maxAge : EXPIRY_PERIOD);
        received.expire(maxAge);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws IOException {
        String path = Request.getPathInContext(request);
        if (path.equals(PATH)) {
            if (HttpMethod.POST.is(request.getMethod())) {
                outgoing.post(request, response, callback);
            } else if (Json.isAllowed(request, response, callback, "GET", "HEAD", "POST")) {
                List<Listed> all = received.list().stream().map(Listed::of).toList();
                Json.respond(response, callback, HttpStatus.OK_200, new Listing(all));
            }
            return true;
        }
        if (!path.startsWith(PATH + "/")) {
            return false;
        }
        if (Json.isAllowed(request, response, callback, "GET", "HEAD", "DELETE")) {
            handleOne(path, request, response, callback);
        }
        return true;
    }

    private void handleOne(String path, Request request, Response response, Callback callback) throws IOException {
        Optional<FileSnapshotStore.Key> key = SnapshotIds.parse(path.substring(PATH.length() + 1));
        if (key.isEmpty()) {
            Json.error(
                    response,
                    callback,
                    HttpStatus.BAD_REQUEST_400,
                    "invalid snapshot path " + path + ": expected " + PATH
                            + "/[GROUP-]TERM-INDEX (64-bit decimal integers without leading zeros)");
        } else if (!HttpMethod.DELETE.is(request.getMethod())) {
            try {
                SnapshotDownload.open(received.path(key.get())).respond(request, response, callback);
            } catch (NoSuchFileException e) {
                notFound(path, response, callback);
            }
        } else if (received.delete(key.get())) {
            response.setStatus(HttpStatus.NO_CONTENT_204);
            callback.succeeded();
        } else {
            notFound(path, response, callback);
        }
    }

    private static void notFound(String path, Response response, Callback callback) {
        Json.error(response, callback, HttpStatus.NOT_FOUND_404, "snapshot data not found: " + path);
    }
}
