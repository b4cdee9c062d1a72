package dev.rafthttp.sidecar.snapshots;

import com.google.gson.JsonObject;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.JsonErrors;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.ResourceService;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.resource.ResourceFactory;
import org.jspecify.annotations.Nullable;

/**
 * {@code /v1/snapshots}: sends snapshots of the node with their data, and gives the node the snapshot data that came
 * from peers: as a list, whole, or in ranges.
 */
public final class SnapshotsApi extends Handler.Abstract {
    static final String PATH = "/v1/snapshots";

    /** How many snapshots of no group the node may send at the same time: as many as may be sent to one peer. */
    static final int MAX_SENDING = Peer.MAX_SNAPSHOTS;

    /** A {@link SnapshotKey}: unsigned decimal numbers without padding, as in a message's JSON. */
    private static final Pattern NAME =
            Pattern.compile(PATH + "/(?:([1-9][0-9]{0,19})-)?(0|[1-9][0-9]{0,19})-(0|[1-9][0-9]{0,19})");

    /** One of the tags of an If-Match or If-None-Match, with the comma or the end of the value behind it. */
    private static final Pattern TAG = Pattern.compile("\\G\\s*(?:(?:W/)?\"[^\"]*\"|[^\",;\\s]*)\\s*(,|$)");

    private static final Duration EXPIRY_PERIOD = Duration.ofMinutes(1);

    private final RaftTransport transport;
    private final Outgoing outgoing;
    private final SnapshotEvents events;
    private final ReceivedSnapshots snapshotStore;
    private final Duration maxAge;
    private final SpoolFolder spools;
    private final SourceFolder sources;
    private final ResourceService files = new ResourceService();
    private final Quota ofNoGroup = new Quota(MAX_SENDING, "snapshots");
    private final Quota postsOfGroups;
    private final Quota filesOfGroups;
    private final Set<PostedSnapshot> inFlight = ConcurrentHashMap.newKeySet();

    private record Quota(int limit, String what, Semaphore permits) {
        Quota(int limit, String what) {
            this(limit, what, new Semaphore(limit));
        }
    }

    private record Listing(List<Listed> snapshots) {}

    /** Group, term and index are decimal strings, as in a message's JSON. */
    private record Listed(String id, Optional<String> group, String term, String index, long bytes, Instant stored) {
        static Listed of(FileSnapshotStore.Stored data) {
            String term = Long.toUnsignedString(data.term());
            String index = Long.toUnsignedString(data.index());
            return new Listed(
                    SnapshotKey.of(data).toString(),
                    Documents.group(data.group()),
                    term,
                    index,
                    data.bytes(),
                    data.stored());
        }
    }

    /**
     * @param snapshotStore the snapshot data that came from peers
     * @param maxAge after which that data expires, while this handler runs
     * @param connections how many the API may have, which also says how many files the process can spare. A snapshot of a group that
     *     waits for its turn holds a file or a connection, and half of the connections are left for everything else
     */
    public SnapshotsApi(
            RaftTransport transport,
            Outgoing outgoing,
            SnapshotEvents events,
            ReceivedSnapshots snapshotStore,
            Duration maxAge,
            SpoolFolder spools,
            SourceFolder sources,
            int connections) {
        this.transport = transport;
        this.outgoing = outgoing;
        this.events = events;
        this.snapshotStore = snapshotStore;
        this.maxAge = maxAge;
        this.spools = spools;
        this.sources = sources;
        postsOfGroups = new Quota(Math.max(1, connections / 2), "posted snapshots of groups");
        filesOfGroups = new Quota(connections, "files of groups");
        files.setAcceptRanges(true);
        files.setEtags(true);
        installBean(files);
    }

    @Override
    protected void doStart() throws Exception {
        super.doStart();
        expire();
    }

    /** Repeats itself until the server's scheduler stops. */
    private void expire() {
        getServer()
                .getScheduler()
                .schedule(
                        () -> getServer().getThreadPool().execute(this::expire),
                        maxAge.compareTo(EXPIRY_PERIOD) < 0 ? maxAge : EXPIRY_PERIOD);
        snapshotStore.expire(maxAge);
    }

    /** How many snapshots of the node are being sent. */
    public int inFlight() {
        return inFlight.size();
    }

    /** Tells the node that all snapshots that are still being sent have failed, because the sidecar is stopping. */
    public void giveUp() {
        inFlight.forEach(PostedSnapshot::giveUp);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = Request.getPathInContext(request);
        if (path.equals(PATH)) {
            if (HttpMethod.POST.is(request.getMethod())) {
                new PostedSnapshot(request, response, callback, outgoing, this::send).begin();
            } else if (Json.isAllowed(request, response, callback, "GET", "HEAD", "POST")) {
                Json.respond(
                        response,
                        callback,
                        HttpStatus.OK_200,
                        new Listing(
                                snapshotStore.list().stream().map(Listed::of).toList()));
            }
            return true;
        }
        if (!path.startsWith(PATH + "/")) {
            return false;
        }
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD", "DELETE")) {
            return true;
        }
        Matcher name = NAME.matcher(path);
        if (!name.matches()) {
            Json.error(
                    response,
                    callback,
                    HttpStatus.BAD_REQUEST_400,
                    path + ": expected " + PATH
                            + "/TERM-INDEX, or in a group GROUP-TERM-INDEX, all decimal without padding, as in the metadata of the MsgSnap");
            return true;
        }
        try {
            one(
                    new SnapshotKey(
                            name.group(1) == null ? Envelope.NO_GROUP : Long.parseUnsignedLong(name.group(1)),
                            Long.parseUnsignedLong(name.group(2)),
                            Long.parseUnsignedLong(name.group(3))),
                    request,
                    response,
                    callback);
        } catch (NumberFormatException e) {
            Json.error(response, callback, HttpStatus.BAD_REQUEST_400, path + ": expected numbers below 2^64");
        }
        return true;
    }

    private void one(SnapshotKey key, Request request, Response response, Callback callback) throws IOException {
        if (HttpMethod.DELETE.is(request.getMethod())) {
            if (snapshotStore.delete(key)) {
                response.setStatus(HttpStatus.NO_CONTENT_204);
                callback.succeeded();
            } else {
                unknown(request, response, callback);
            }
        } else {
            give(snapshotStore.path(key), request, response, callback);
        }
    }

    /** Finds a condition that is not a list of tags. To some of them Jetty would respond with 500. */
    private static Optional<String> errorInConditions(Request request) {
        for (HttpHeader header : List.of(HttpHeader.IF_MATCH, HttpHeader.IF_NONE_MATCH)) {
            for (String value : request.getHeaders().getValuesList(header)) {
                if (!isListOfTags(value)) {
                    return Optional.of(header + " " + value
                            + ": expected * or a list of tags in quotes, such as the ETag of a response");
                }
            }
        }
        return Optional.empty();
    }

    private static boolean isListOfTags(String value) {
        Matcher tag = TAG.matcher(value);
        while (tag.find()) {
            if (tag.group(1).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private void give(Path path, Request request, Response response, Callback callback) throws IOException {
        Optional<String> invalid = errorInConditions(request);
        if (invalid.isPresent()) {
            Json.error(response, callback, HttpStatus.BAD_REQUEST_400, invalid.get());
            return;
        }
        OpenSnapshotData snapshotData;
        try {
            snapshotData = OpenSnapshotData.open(
                    path,
                    ResourceFactory.of(this).newResource(path),
                    request.getComponents().getByteBufferPool());
        } catch (NoSuchFileException e) {
            unknown(request, response, callback);
            return;
        }
        request.setAttribute(JsonErrors.LENGTH, snapshotData.getContentLengthValue());
        Callback closing = Callback.from(callback, snapshotData::close);
        try {
            give(snapshotData, request, response, closing);
        } catch (RuntimeException | Error e) {
            closing.failed(e);
        }
    }

    private void give(OpenSnapshotData snapshotData, Request request, Response response, Callback closing) {
        if (isKnown(request, snapshotData)) {
            response.setStatus(HttpStatus.NOT_MODIFIED_304);
            response.getHeaders().put(snapshotData.getETag());
            response.getHeaders().put(snapshotData.getLastModified());
            response.getHeaders().put(snapshotData.getContentLength());
            response.write(true, BufferUtil.EMPTY_BUFFER, closing);
            return;
        }
        files.doGet(new OneRange(request, snapshotData), response, closing, snapshotData);
    }

    /** Whether the client already has this snapshot data, according to If-None-Match. */
    private static boolean isKnown(Request request, OpenSnapshotData snapshotData) {
        String tag = snapshotData.getETag().getValue();
        return request.getHeaders().getCSV(HttpHeader.IF_NONE_MATCH, true).stream()
                .anyMatch(known -> known.equals("*") || known.equals(tag) || known.equals("W/" + tag));
    }

    private static void unknown(Request request, Response response, Callback callback) {
        Json.error(
                response,
                callback,
                HttpStatus.NOT_FOUND_404,
                "there is no snapshot data " + Request.getPathInContext(request)
                        + ": expected the group, if any, and the term and index of a MsgSnap that came and has not been deleted");
    }

    /**
     * A request without its Range header, if the whole snapshot data is to be sent instead. This is so if If-Range names
     * other snapshot data, which Jetty does not check, and if there are several ranges, because Jetty would open the file
     * again for each.
     */
    private static final class OneRange extends Request.Wrapper {
        private final HttpFields headers;

        OneRange(Request request, OpenSnapshotData snapshotData) {
            super(request);
            String range = request.getHeaders().get(HttpHeader.RANGE);
            String ifRange = request.getHeaders().get(HttpHeader.IF_RANGE);
            boolean isOfAnother =
                    ifRange != null && !ifRange.equals(snapshotData.getETag().getValue());
            headers = range != null && (isOfAnother || range.contains(","))
                    ? HttpFields.build(request.getHeaders()).remove(HttpHeader.RANGE)
                    : request.getHeaders();
        }

        @Override
        public HttpFields getHeaders() {
            return headers;
        }
    }

    /** Gives the transport a message and its data. The request gets a response when its body has been read. */
    private void send(Routed routed, PostedSnapshot posted) {
        Message message = routed.message();
        if (message.getType() != MessageType.MsgSnap || !message.hasSnapshot()) {
            posted.refuse(
                    HttpStatus.BAD_REQUEST_400,
                    "the message at offset 0 is a " + MessageText.type(message)
                            + ": expected a MsgSnap with a snapshot");
            return;
        }
        @Nullable DropReason reason = outgoing.check(routed);
        if (reason != null) {
            posted.refuse(
                    reason == DropReason.UNKNOWN_PEER ? HttpStatus.NOT_FOUND_404 : HttpStatus.BAD_REQUEST_400,
                    "the message at offset 0 is from " + hex(routed.from()) + " to " + hex(routed.to()) + ": "
                            + reason.label()
                            + (routed.isInGroup()
                                    ? ", expected one of GET /v1/peers as member"
                                    : ", expected this member as from, and one of GET /v1/peers as to"));
            return;
        }
        if (outgoing.isClosing()) {
            posted.busy("the sidecar is closing, and takes no more snapshots");
            return;
        }
        Quota quota = !routed.isInGroup() ? ofNoGroup : posted.file().isPresent() ? filesOfGroups : postsOfGroups;
        Semaphore sending = quota.permits;
        if (!sending.tryAcquire()) {
            posted.busy(
                    quota.limit + " " + quota.what + " are already being sent, which is the limit: try again later");
            return;
        }
        FileChannel file;
        try {
            file = posted.file().map(sources::open).orElse(null);
        } catch (IllegalArgumentException e) {
            sending.release();
            posted.refuse(Json.statusOf(e), String.valueOf(e.getMessage()));
            return;
        } catch (RuntimeException | Error e) {
            sending.release();
            throw e;
        }
        transfer(routed, posted, file, sending);
    }

    /**
     * @param file null if the data is in the request
     * @param sending has given a permit, and gets it back at the end
     */
    private void transfer(Routed routed, PostedSnapshot posted, @Nullable FileChannel file, Semaphore sending) {
        Envelope snapshot = routed.toEnvelope();
        SnapshotEvents.Sending progress = null;
        try {
            long bytes = file == null ? posted.dataBytes() : sizeOf(file);
            progress = events.begin(snapshot, bytes);
            posted.sending(progress);
            inFlight.add(posted);
            outgoing.sending(routed);
            CompletionStage<Void> outcome = file == null
                    ? transport.sendSnapshot(
                            snapshot,
                            new SpooledData(posted, bytes, spools, getServer().getThreadPool()),
                            bytes)
                    : transport.sendSnapshot(snapshot, file);
            outcome.whenComplete((done, failure) -> {
                sending.release();
                try {
                    posted.ended(failure);
                } finally {
                    inFlight.remove(posted);
                }
            });
        } catch (RuntimeException | Error e) {
            sending.release();
            inFlight.remove(posted);
            IO.close(file);
            if (progress != null) {
                progress.failed(e.toString());
            }
            throw e;
        }
        if (file != null) {
            posted.accepted();
        }
    }

    private static long sizeOf(FileChannel file) {
        try {
            return file.size();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String hex(long id) {
        return id == 0 ? "0 (none)" : new MemberId(id).toString();
    }

    /** The response {@code {"id": …}}. */
    static JsonObject id(String id) {
        JsonObject json = new JsonObject();
        json.addProperty("id", id);
        return json;
    }
}
