package dev.rafthttp.relay.forwarding;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.FrameTooLargeException;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.http.BodyType;
import dev.rafthttp.admin.http.RefusedBody;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.jetty.MinDataRate;
import dev.rafthttp.internal.protocol.MessageRules;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.server.connector.CertifiedPosts;
import dev.rafthttp.internal.server.connector.ConnectionLimiter;
import dev.rafthttp.internal.server.connector.SnapshotSlots;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.faults.PostFaults;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.relay.traffic.Traffic;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.QuietException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes, checks and counts the messages that are posted to a member proxy, and counts what becomes of them. A message
 * that breaks a rule is refused and not passed on. Any thread.
 */
public final class PostInspector {
    private static final Logger LOG = LoggerFactory.getLogger(PostInspector.class);

    private static final String BEGUN = PostInspector.class.getName() + ".begun";
    private static final String REFUSAL = PostInspector.class.getName() + ".refusal";
    private static final String TAKEN = PostInspector.class.getName() + ".taken";
    private static final String CHARGE = PostInspector.class.getName() + ".charge";

    private final ClusterId cluster;
    private final MemberId proxied;
    private final Predicate<MemberId> removed;
    private final MessageRules rules;
    private final Traffic traffic;
    private final int maxMessageBytes;
    private final FrameLimits frame;
    private final AccessLimits access;
    private final MemoryBudget received;
    private final SnapshotSlots slots = new SnapshotSlots(System::nanoTime);
    private final PostFaults faults;
    private final Map<DropReason, LogLimiter> refusals = new EnumMap<>(DropReason.class);
    private final Map<Refusal, LogLimiter> refusedRequests = new ConcurrentHashMap<>();
    private final LogLimiter undecodables = new LogLimiter(System::nanoTime);
    private final LogLimiter shortages = new LogLimiter(System::nanoTime);

    /**
     * @param removed whether a member has been removed from the cluster
     * @param limits for posts, the headers of snapshots, and senders
     * @param received the memory for everything that all member proxies receive. One sender may take half of it
     * @param faults made on purpose
     */
    public PostInspector(
            ClusterId cluster,
            MemberId proxied,
            Predicate<MemberId> removed,
            Traffic traffic,
            TransportSettings settings,
            MemoryBudget received,
            PostFaults faults) {
        this.cluster = cluster;
        for (DropReason each : DropReason.values()) {
            refusals.put(each, new LogLimiter(System::nanoTime));
        }
        this.proxied = proxied;
        this.faults = faults;
        this.removed = removed;
        this.rules = new MessageRules(proxied, removed, true);
        this.traffic = traffic;
        this.access = settings.access();
        this.maxMessageBytes = settings.limits().postBytes();
        this.frame = new FrameLimits(maxMessageBytes);
        this.received = received;
    }

    /** The cluster of the relay. */
    ClusterId cluster() {
        return cluster;
    }

    /** Decides about a post by its headers. A snapshot that is not refused has a slot until its request ends. */
    Optional<Refused> admit(Request request, boolean isSnapshot) {
        Optional<String> encoding = BodyType.encoding(request);
        if (encoding.isPresent()) {
            sender(request).undecodable();
            return Optional.of(new Refused(
                    Refusal.BODY_ENCODED,
                    "Content-Encoding " + LogText.quoted(encoding.get()) + ": expected a body that is not encoded"));
        }
        if (!isSnapshot) {
            return Optional.empty();
        }
        // The member gets the HTTP headers of a snapshot before the relay has read its message.
        Optional<MemberId> peer = named(request).filter(this::isPeer);
        if (peer.isEmpty()) {
            return Optional.of(new Refused(
                    named(request).filter(removed).isPresent()
                            ? Refusal.POST_FROM_REMOVED_MEMBER
                            : Refusal.SENDER_NOT_FOUND,
                    "the sender of a snapshot must name itself as another member of the cluster"));
        }
        Optional<String> noSlot = slots.take(peer);
        if (noSlot.isEmpty()) {
            Request.addCompletionListener(request, ended -> slots.free(peer));
        }
        return noSlot.map(why -> new Refused(Refusal.SNAPSHOTS_TOO_MANY, why));
    }

    static Optional<MemberId> named(Request request) {
        return Optional.ofNullable(request.getHeaders().get(Protocol.SERVER_FROM))
                .flatMap(PostInspector::parse);
    }

    /** WIRE: etcd keeps every other sender as a remote, and posts to the URLs that the sender announces. */
    private boolean isPeer(MemberId sender) {
        return traffic.isKnown(sender) && !removed.test(sender) && !sender.equals(proxied);
    }

    /** Opens the account of a request's memory, which is closed when the request ends, if not before. */
    private MemoryBudget.Charge charge(Request request) {
        MemoryBudget.Charge charge = received.shareOf(
                        CertifiedPosts.sender(request).filter(this::isPeer))
                .open();
        request.setAttribute(CHARGE, charge);
        Request.addCompletionListener(request, ended -> charge.close());
        return charge;
    }

    /**
     * Reads the whole body of a request, and passes it on or refuses it.
     *
     * @param isMessage whether the body is a Raft message, which is checked
     * @param damaged is told if the body does not match its checksum
     * @param onward takes the body
     */
    void collect(
            Request request,
            Response response,
            Callback callback,
            boolean isMessage,
            Runnable damaged,
            Consumer<ByteString> onward) {
        if (request.getLength() > maxMessageBytes) {
            tooLarge(request, response, callback);
            return;
        }
        MemoryBudget.Charge charge = charge(request);
        MinDataRate pace = new MinDataRate(access, System::nanoTime);
        new BodyCollector(request, maxMessageBytes, charge, pace, new BodyCollector.Sink() {
                    @Override
                    public void whole(ByteString body) {
                        if (new UploadHeaders(request.getHeaders()::get).isDamaged(body.asReadOnlyByteBufferList())) {
                            charge.close();
                            damaged.run();
                            log(
                                    request,
                                    new Refused(
                                            Refusal.CHECKSUM_MISMATCH,
                                            "its " + body.size() + " bytes were altered on their way"));
                            refuse(response, callback, Refusal.CHECKSUM_MISMATCH);
                            return;
                        }
                        Refusal refusal;
                        try {
                            refusal = isMessage ? inspect(request, body, charge, false) : null;
                        } catch (MemoryLimitException e) {
                            // Decoding failed. Nothing has been counted or passed on.
                            memoryLimitExceeded(e);
                            return;
                        }
                        if (request.getAttribute(TAKEN) != null) {
                            charge.close();
                            take(response, callback);
                        } else if (refusal == null) {
                            onward.accept(body);
                        } else {
                            charge.close();
                            refuse(response, callback, refusal);
                        }
                    }

                    @Override
                    public void tooLarge() {
                        charge.close();
                        PostInspector.this.tooLarge(request, response, callback);
                    }

                    @Override
                    public void memoryLimitExceeded(Throwable cause) {
                        charge.close();
                        PostInspector.this.memoryLimitExceeded(request, response, callback, cause);
                    }

                    @Override
                    public void broken(Throwable cause) {
                        if (cause instanceof IOException) {
                            log(request, new Refused(Refusal.POST_UNREADABLE, Failures.brief(cause)));
                        }
                        // Jetty would log each sender that has gone, with its trace.
                        callback.failed(cause instanceof Error ? cause : new QuietException.Exception(cause));
                    }
                })
                .run();
    }

    /** Responds as the member would. */
    void take(Response response, Callback callback) {
        response.setStatus(HttpStatus.NO_CONTENT_204);
        response.getHeaders().put(Protocol.CLUSTER_ID, cluster.toString());
        callback.succeeded();
    }

    private void tooLarge(Request request, Response response, Callback callback) {
        refuseBody(
                request,
                response,
                callback,
                new Refused(Refusal.POST_TOO_LARGE, "the limit is " + maxMessageBytes + " bytes"));
    }

    /** Refuses a request whose body has not been read to its end. */
    void refuseBody(Request request, Response response, Callback callback, Refused refused) {
        log(request, refused);
        Refusal refusal = refused.refusal();
        refused.allow().ifPresent(method -> response.getHeaders().put(HttpHeader.ALLOW, method));
        refuseBody(request, response, callback, refusal.status(), refused.line());
    }

    /** The same for a refusal of the next hop, which is not logged. */
    void refuseBody(Request request, Response response, Callback callback, int status, String line) {
        refuse(response, RefusedBody.lingering(request, response, callback), status, line);
    }

    private void log(Request request, Refused refused) {
        long suppressed = refusedRequests
                .computeIfAbsent(refused.refusal(), any -> new LogLimiter(System::nanoTime))
                .acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "refused a request from {} at {} to the proxy of member {} with \"{}\": {}; {} more since the last such line",
                    LogText.quoted(request.getHeaders().get(Protocol.SERVER_FROM)),
                    Request.getRemoteAddr(request),
                    proxied,
                    refused.refusal().words(),
                    refused.why(),
                    suppressed);
        }
    }

    private void memoryLimitExceeded(Request request, Response response, Callback callback, Throwable cause) {
        long suppressed = shortages.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "memory limit exceeded in the heap of {} bytes for a post to the proxy of member {}: {}; {} more since the"
                            + " last such line",
                    Runtime.getRuntime().maxMemory(),
                    proxied,
                    cause.getMessage(),
                    suppressed);
        }
        // To read the rest of each body would take all CPU time if the sender could go on at once.
        boolean isTooFast =
                cause instanceof MemoryLimitException && ConnectionLimiter.unusable(request.getConnectionMetaData());
        refuse(
                response,
                isTooFast ? callback : RefusedBody.lingering(request, response, callback),
                Refusal.POST_OUT_OF_MEMORY);
    }

    private void refuse(Response response, Callback callback, Refusal refusal) {
        refuse(response, callback, refusal.status(), refusal.words());
    }

    /** In the form of Go's {@code http.Error}, as etcd responds. */
    void refuse(Response response, Callback callback, int status, String line) {
        response.setStatus(status);
        response.getHeaders().put(Protocol.CLUSTER_ID, cluster.toString());
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain;charset=utf-8");
        response.getHeaders().put("X-Content-Type-Options", "nosniff");
        Content.Sink.write(response, true, line + "\n", callback);
    }

    /** A snapshot's body, whose message is inspected while the body passes. */
    SnapshotHeader peek(Request request) {
        MemoryBudget.Charge charge = charge(request);
        return peek(request, charge, charge);
    }

    /** The same for an upload, which keeps the message until the request ends. */
    SnapshotHeader peekForUpload(Request request) {
        return peek(request, charge(request), charge(request));
    }

    private SnapshotHeader peek(Request request, MemoryBudget.Charge bytes, MemoryBudget.Charge decoded) {
        return new SnapshotHeader(
                request,
                maxMessageBytes,
                bytes,
                new MinDataRate(access, System::nanoTime),
                header -> passes(request, header, decoded),
                refused -> notInspected(request, refused));
    }

    /** Whether a snapshot may pass. One that is lost on purpose may not, and its sender gets no response. */
    private boolean passes(Request request, ByteString header, MemoryBudget.Charge charge) {
        Refusal refusal = inspect(request, header, charge, true);
        if (refusal != null) {
            request.setAttribute(
                    REFUSAL,
                    new Refused(
                            refusal == Refusal.POST_NO_MESSAGE ? Refusal.SNAPSHOT_NO_MESSAGE : refusal,
                            "a snapshot's message of " + header.size() + " bytes"));
        }
        return refusal == null && request.getAttribute(TAKEN) == null;
    }

    private void notInspected(Request request, Refused refused) {
        sender(request).undecodable();
        ConnectionLimiter.unusable(request.getConnectionMetaData());
        request.setAttribute(REFUSAL, refused);
    }

    /**
     * Refuses a snapshot that did not {@linkplain #peek pass}.
     *
     * @return false if the request failed for another reason
     */
    boolean respondIfRefused(Request request, Response response, Callback callback) {
        if (!(request.getAttribute(REFUSAL) instanceof Refused refused)) {
            return false;
        }
        refuseBody(request, response, callback, refused);
        return true;
    }

    /** Why a message is not passed on; null if it is passed on, and counted from now on. */
    private @Nullable Refusal inspect(
            Request request, ByteString bytes, MemoryBudget.Charge charge, boolean isSnapshot) {
        Message message;
        try {
            // The bytes are kept, because they are passed on.
            charge.cover(bytes.size() + DecodedSize.of(Message.getDescriptor(), bytes, 0, frame.maxDecodedBytes()));
            message = Message.parseFrom(bytes);
        } catch (FrameTooLargeException e) {
            ConnectionLimiter.unusable(request.getConnectionMetaData());
            undecodable(request, e.getMessage());
            return Refusal.POST_TOO_LARGE;
        } catch (InvalidProtocolBufferException e) {
            ConnectionLimiter.unusable(request.getConnectionMetaData());
            undecodable(request, bytes.size() + " bytes that are no message: " + e.getMessage());
            return Refusal.POST_NO_MESSAGE;
        }
        if (WireTypes.areWrong(message) || WireTypes.areAmbiguous(bytes)) {
            ConnectionLimiter.unusable(request.getConnectionMetaData());
            undecodable(request, bytes.size() + " bytes with a field that etcd would read differently, or not at all");
            return Refusal.POST_NO_MESSAGE;
        }
        if (!CertifiedPosts.isStillCertified(request)) {
            return Refusal.CERTIFICATE_MISMATCH;
        }
        String header = request.getHeaders().get(Protocol.SERVER_FROM);
        Optional<MemberId> sender = header == null ? memberOf(message.getFrom()) : parse(header);
        if (sender.isEmpty() && header != null) {
            return refused(request, message, traffic.others(), DropReason.FROM_MISMATCH);
        }
        // A message without a sender is refused in any case, so any sender will do.
        MemberId from = sender.orElse(proxied);
        DropReason reason = isSnapshot
                ? rules.checkReceivedSnapshot(message, from)
                : rules.checkReceived(message, from, Lane.PIPELINE);
        if (reason != null) {
            Refusal refusal = refused(request, message, traffic.of(from, proxied), reason);
            return removed.test(from) ? Refusal.POST_FROM_REMOVED_MEMBER : refusal;
        }
        if (!isPeer(from)) {
            return refused(request, message, traffic.others(), DropReason.UNKNOWN_PEER);
        }
        if (!ConnectionLimiter.admit(from, request.getConnectionMetaData())) {
            return Refusal.TOO_MANY_CONNECTIONS;
        }
        DirectionCounts counts = traffic.of(from, proxied);
        counts.in(message.getType(), 1);
        traffic.tap().saw(message);
        if (isSnapshot ? faults.loses(message, from) : faults.takes(message, from)) {
            request.setAttribute(TAKEN, true);
            return null;
        }
        traffic.raft().saw(0, from.value(), proxied.value(), message);
        new CountedMessage(counts, message).keepWith(request);
        return null;
    }

    private Refusal refused(Request request, Message message, DirectionCounts counts, DropReason reason) {
        counts.in(message.getType(), 1);
        counts.dropped(message.getType(), reason.label());
        LogLimiter limiter = refusals.get(reason);
        long suppressed = limiter == null ? -1 : limiter.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "refused a post of {} from member {} to member {}, which came from {} at {} to the proxy of"
                            + " member {}: {}; {} more since the last such line",
                    message.getType(),
                    Long.toHexString(message.getFrom()),
                    Long.toHexString(message.getTo()),
                    LogText.quoted(request.getHeaders().get(Protocol.SERVER_FROM)),
                    Request.getRemoteAddr(request),
                    proxied,
                    reason.label(),
                    suppressed);
        }
        return Refusal.of(reason);
    }

    private static Optional<MemberId> memberOf(long id) {
        return id == 0 ? Optional.empty() : Optional.of(new MemberId(id));
    }

    private static Optional<MemberId> parse(String hex) {
        try {
            return Optional.of(MemberId.parse(hex));
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }

    private void undecodable(Request request, String reason) {
        sender(request).undecodable();
        long suppressed = undecodables.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "a post from {} at {} to the proxy of member {} has {}; {} more since the last such line",
                    LogText.quoted(request.getHeaders().get(Protocol.SERVER_FROM)),
                    Request.getRemoteAddr(request),
                    proxied,
                    reason,
                    suppressed);
        }
    }

    private DirectionCounts sender(Request request) {
        return named(request).map(id -> traffic.of(id, proxied)).orElseGet(traffic::others);
    }

    /** There is a connection to the next hop. From now on a part of the message may have been written to it. */
    void begun(Request request) {
        request.setAttribute(BEGUN, true);
    }

    /**
     * The next hop begins to respond, so it has the body. The body's memory is free before the sender gets the
     * response: a sender that posts one message after the other never finds the memory taken by itself.
     */
    void onResponseBegin(Request request) {
        if (request.getAttribute(CHARGE) instanceof MemoryBudget.Charge charge) {
            charge.close();
        }
    }

    /** The next hop has responded. */
    void onResponse(Request request, int status) {
        CountedMessage message = CountedMessage.take(request);
        if (message != null) {
            if (HttpStatus.isSuccess(status)) {
                message.counts().out(message.type(), 1);
            } else {
                message.counts().dropped(message.type(), DropReason.REFUSED.label());
            }
        }
    }

    /** There is no response, because a side broke or could not be reached. */
    void failed(Request request) {
        CountedMessage message = CountedMessage.take(request);
        if (message != null) {
            if (request.getAttribute(BEGUN) == null) {
                message.counts().dropped(message.type(), DropReason.UNREACHABLE.label());
            } else {
                message.counts().out(message.type(), 1);
                message.counts().inDoubt(1);
            }
        }
    }
}
