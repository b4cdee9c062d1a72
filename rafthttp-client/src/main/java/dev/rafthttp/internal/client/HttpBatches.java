package dev.rafthttp.internal.client;

import dev.rafthttp.Checksums;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.dial.BatchSender;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.StreamLimits;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.BufferUtil;
import org.jspecify.annotations.Nullable;

/** Posts the batches of one stream. Thread-safe. */
final class HttpBatches implements BatchSender.Transport {

    private static final Pattern ACK = Pattern.compile("(\\d{1,18}) (\\d{1,18}) (\\d{1,18})");

    private final HttpClient http;
    private final RequestHeaders headers;
    private final Peer peer;
    private final StreamType type;
    private final URI url;
    private final Extensions offer;
    private final Checksums checksums;
    private final String id = UUID.randomUUID().toString();

    /** The peer incarnation that accepted the stream, or null if the stream has not been accepted yet. */
    private volatile @Nullable Incarnation reader;

    private volatile @Nullable AbortableRequest first;

    HttpBatches(
            HttpClient http,
            RequestHeaders headers,
            Peer peer,
            StreamType type,
            URI url,
            Extensions offer,
            Checksums checksums) {
        this.offer = offer;
        this.checksums = checksums;
        this.http = http;
        this.headers = headers;
        this.peer = peer;
        this.type = type;
        this.url = url;
    }

    @Override
    public Cancellable post(Batch batch, BatchSender.Outcome outcome) {
        ResponseText text = new ResponseText();
        ByteArrayOutputStream groups = new ByteArrayOutputStream(0);
        AbortableRequest request = new AbortableRequest(headers.prepare(http.newRequest(url), peer)
                .method(HttpMethod.POST)
                .path(Protocol.batchPath(type))
                .headers(fields -> {
                    fields.put(Protocol.RAFT_TO, peer.id().toString())
                            .put(Protocol.STREAM_ID, id)
                            .put(Protocol.TO_INCARNATION, Objects.toString(reader, null))
                            .put(Protocol.OFFSET, batch.offset());
                    if (batch.position() == Batch.Position.FIRST) {
                        // Later batches need no number, because their offsets identify repeats.
                        headers.addSequence(fields);
                        offer.header().ifPresent(tokens -> fields.put(Protocol.EXTENSIONS, tokens));
                    }
                    if (batch.position() != Batch.Position.MIDDLE) {
                        fields.put(Protocol.POSITION, batch.position().name().toLowerCase(Locale.ROOT));
                    }
                })
                // Disable the idle timeout, because the acknowledgement timeout already detects a silent stream.
                .idleTimeout(0, TimeUnit.MILLISECONDS)
                .body(RequestBodies.of(Protocol.OCTETS, List.of(batch.body())))
                .onResponseHeaders(response -> {
                    if (!isAccepted(response)) {
                        AnyHostClient.closeAfter(response);
                    }
                })
                .onResponseContent((response, content) -> {
                    if (!isAccepted(response)) {
                        text.add(response.getRequest(), content);
                    } else if (groups.size() <= Acknowledgement.MAX_DROPPED_GROUPS * Long.BYTES) {
                        groups.writeBytes(BufferUtil.toArray(content));
                    } else {
                        response.abort(new PeerException(
                                FailureReason.REJECTED,
                                "acknowledgement lists more than " + Acknowledgement.MAX_DROPPED_GROUPS + " groups"));
                    }
                }));
        if (batch.position() == Batch.Position.FIRST) {
            first = request;
        }
        request.send(result -> onComplete(batch, result, text, ByteBuffer.wrap(groups.toByteArray()), outcome));
        return () -> request.abort(PeerException.canceled("stream closed"));
    }

    @Override
    public boolean isConnecting() {
        AbortableRequest request = first;
        return request != null && request.isConnecting();
    }

    private boolean isAccepted(Response response) {
        return ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204)
                || (response.getHeaders().contains(Protocol.ACK)
                        && ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.OK_200))
                || ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.ACCEPTED_202);
    }

    private void onComplete(
            Batch batch, Result result, ResponseText text, ByteBuffer body, BatchSender.Outcome outcome) {
        Response response = result.getResponse();
        if (result.isSucceeded() && isAccepted(response)) {
            if (batch.position() == Batch.Position.FIRST) {
                Extensions agreed = offer.retain(token -> response.getHeaders().contains(Protocol.EXTENSIONS, token));
                Optional<RaftTransportException> checksumError =
                        ResponseErrors.ofExtensions(checksums, peer.id(), url, agreed);
                if (checksumError.isPresent()) {
                    outcome.rejected(checksumError.get());
                    return;
                }
                ResponseErrors.announcedVersion(response)
                        .map(InternalEvent.VersionAnnounced::new)
                        .ifPresent(peer.events()::emit);
                peer.streams().limitsAnnounced(StreamLimits.parse(response.getHeaders()::get));
                reader = Incarnation.of(response.getHeaders()::get);

                outcome.negotiated(agreed, reader);
            }
            try {
                onAccepted(response, Acknowledgement.decodeGroups(body), outcome);
            } catch (PeerException e) {
                outcome.rejected(e);
            }
        } else if (response.getStatus() == HttpStatus.PAYLOAD_TOO_LARGE_413) {
            outcome.failed(new FrameTooLargeException(
                    url + " rejected a batch of " + batch.body().remaining() + " bytes as too large (413)"));
        } else if (response.getStatus() >= HttpStatus.BAD_REQUEST_400
                && response.getHeaders().contains(Protocol.CLUSTER_ID)) {
            outcome.rejected(ResponseErrors.ofStream(headers.cluster(), peer.id(), url, result, text));
        } else {
            outcome.failed(ResponseErrors.ofStream(headers.cluster(), peer.id(), url, result, text));
        }
    }

    private void onAccepted(Response response, List<Long> groups, BatchSender.Outcome outcome) {
        String header = response.getHeaders().get(Protocol.ACK);
        Matcher ack = ACK.matcher(String.valueOf(header));
        if (ack.matches()) {
            outcome.responded(new Batch.Response(
                    new Acknowledgement(
                            Long.parseLong(ack.group(1)),
                            Long.parseLong(ack.group(2)),
                            Long.parseLong(ack.group(3)),
                            groups),
                    response.getStatus() != HttpStatus.ACCEPTED_202));
        } else {
            outcome.rejected(new PeerException(
                    FailureReason.REJECTED,
                    "invalid " + Protocol.ACK + " header " + LogText.quoted(header) + " from peer " + peer.id() + " at "
                            + url + ": expected three numbers"));
        }
    }
}
