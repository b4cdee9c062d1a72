package dev.rafthttp.relay.proxy;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.internal.node.SnapshotFile;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.send.SnapshotSender;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.forwarding.WireTypes;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.relay.traffic.Traffic;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * The node of a member's proxy. It forwards what arrives there to that member, using the transport of the sender's
 * proxy. Messages are routed by the peer that sent them rather than by their {@code from} field, because members
 * forward each other's proposals.
 *
 * <p>The inbound transport validates each message, and the outbound transport re-encodes it with new headers, so the
 * member receives exactly what was validated. Thread-safe.
 */
final class MessageForwarder implements RaftNode, ReportHandler {
    private static final String MALFORMED = "a field has the wrong wire type";

    private final MemberId proxied;
    private final Function<MemberId, @Nullable MemberProxy> proxies;
    private final Predicate<MemberId> isRemoved;
    private final Supplier<CompletionStage<Void>> verification;
    private final Traffic traffic;
    private final @Nullable Interceptor interceptor;
    private final RateLimitedLogger malformedLog = new RateLimitedLogger(MessageForwarder.class);
    private final RateLimitedLogger snapshotLog = new RateLimitedLogger(MessageForwarder.class);

    /**
     * @param proxies returns a member's proxy, or null if the member was just removed
     * @param verification completes when the next hop is verified to be the proxied member, and fails otherwise
     */
    MessageForwarder(
            MemberId proxied,
            Function<MemberId, @Nullable MemberProxy> proxies,
            Predicate<MemberId> isRemoved,
            Supplier<CompletionStage<Void>> verification,
            Traffic traffic) {
        this.proxied = proxied;
        this.proxies = proxies;
        this.isRemoved = isRemoved;
        this.verification = verification;
        this.traffic = traffic;
        this.interceptor = traffic.interceptor().orElse(null);
    }

    /**
     * Counts and validates a message, and publishes it to the tap. If etcd would be unable to decode the message, drops
     * it and returns false.
     */
    private boolean validate(Envelope envelope) {
        Message message = envelope.message();
        DirectionCounts counts = traffic.of(envelope.peer(), proxied);
        counts.in(message.getType());
        if (!WireTypes.hasMismatch(message)) {
            traffic.tap().observe(message);
            return true;
        }
        counts.dropped(message.getType(), "malformed");
        malformedLog.warn(
                "dropped {} from member {} to member {}: {}",
                LogText.type(message),
                envelope.peer(),
                proxied,
                MALFORMED);
        return false;
    }

    /** Returns the sender's proxy, or records a drop and returns null if there is none. */
    private @Nullable MemberProxy outboundProxy(Message message, MemberId sender) {
        MemberProxy proxy = proxies.apply(sender);
        if (proxy == null) {
            traffic.of(sender, proxied).dropped(message.getType(), "no_proxy");
        } else {
            traffic.raft().observe(0, sender.value(), proxied.value(), message);
        }
        return proxy;
    }

    private static PeerException noProxy(MemberId sender) {
        return new PeerException(FailureReason.CANNOT_SEND, "no proxy for member " + sender);
    }

    /** Forwards a message received on a stream. */
    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        if (!validate(envelope)) {
            return RaftCallback.ACCEPTED;
        }
        return interceptor == null
                ? send(envelope.message(), envelope.peer())
                : interceptor.intercept(new ToMember(envelope, false));
    }

    private CompletionStage<Void> send(Message message, MemberId sender) {
        MemberProxy proxy = outboundProxy(message, sender);
        return proxy == null ? RaftCallback.ACCEPTED : proxy.send(message);
    }

    /** Forwards a posted message. A failed stage determines the response. */
    @Override
    public CompletionStage<Void> processPost(Envelope envelope) {
        if (!validate(envelope)) {
            return failWith(
                    ErrorResponses.of(RejectionReason.POST_NO_MESSAGE, new IllegalArgumentException(MALFORMED)));
        }
        return interceptor == null ? post(envelope) : interceptor.intercept(new ToMember(envelope, true));
    }

    private CompletionStage<Void> post(Envelope envelope) {
        Message message = envelope.message();
        MemberId sender = envelope.peer();
        MemberProxy proxy = outboundProxy(message, sender);
        if (proxy == null) {
            return failWith(ErrorResponses.forPost(noProxy(sender)));
        }
        AtomicBoolean isWritten = new AtomicBoolean();
        return verification
                .get()
                .thenCompose(verified -> proxy.manager().post(Envelope.of(message), () -> isWritten.set(true)))
                .whenComplete((done, failure) -> countPost(envelope, isWritten.get(), failure))
                .exceptionallyCompose(failure -> failWith(ErrorResponses.forPost(Failures.cause(failure))));
    }

    private static CompletionStage<Void> failWith(Rejection rejection) {
        return CompletableFuture.failedStage(new RejectedException(rejection));
    }

    /** Returns whether the next hop has certainly not accepted a post or snapshot. */
    private static boolean isRejected(Throwable cause) {
        return Rejection.behind(cause).filter(Rejection::isDefinite).isPresent();
    }

    private void countPost(Envelope post, boolean isWritten, @Nullable Throwable failure) {
        DirectionCounts counts = traffic.of(post.peer(), proxied);
        MessageType type = post.message().getType();
        if (failure == null) {
            counts.out(type, 1);
        } else if (isRejected(Failures.cause(failure))) {
            counts.dropped(type, DropReason.REJECTED.label());
        } else if (isWritten) {
            counts.out(type, 1);
            counts.inDoubt(1);
        } else {
            counts.dropped(type, DropReason.UNREACHABLE.label());
        }
    }

    @Override
    public Optional<PeerException> snapshotRejection(MemberId sender) {
        return Optional.ofNullable(proxies.apply(sender))
                .flatMap(proxy -> proxy.manager().snapshotRejection(proxied, Envelope.NO_GROUP));
    }

    @Override
    public void snapshotAborted(Envelope snapshot, PeerException error) {
        if (validate(snapshot)) {
            countPost(snapshot, false, error);
        }
    }

    /** Forwards a snapshot whose data has been stored completely, until its sender disconnects. */
    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot, SnapshotFile file) throws IOException {
        SnapshotSource data = file.open();
        if (!validate(snapshot)) {
            RejectionReason reason = RejectionReason.SNAPSHOT_NO_MESSAGE;
            return failWith(ErrorResponses.of(reason, MALFORMED, new IllegalArgumentException(MALFORMED))
                    .withReason(reason));
        }
        return sendSnapshot(snapshot, data).exceptionallyCompose(MessageForwarder::snapshotFailure);
    }

    private CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        Optional<Interceptor.Rejection> rejection = Optional.ofNullable(interceptor)
                .flatMap(
                        present -> present.interceptSnapshot(RoutedMessage.of(snapshot.message()), Direction.OUTBOUND));
        if (rejection.isPresent()) {
            traffic.of(snapshot.peer(), proxied)
                    .dropped(MessageType.MsgSnap, rejection.get().reason());
            return SnapshotSender.unsent(
                    data, PeerException.canceled(rejection.get().description()));
        }
        MemberProxy proxy = outboundProxy(snapshot.message(), snapshot.peer());
        if (proxy == null) {
            return SnapshotSender.unsent(data, noProxy(snapshot.peer()));
        }
        return verification
                .get()
                .handle((verified, failure) -> {
                    if (failure == null) {
                        return proxy.transport().sendSnapshot(Envelope.of(snapshot.message()), data);
                    }
                    countPost(snapshot, false, failure);
                    return SnapshotSender.<Void>unsent(data, (RaftTransportException) Failures.cause(failure));
                })
                .thenCompose(Function.identity());
    }

    /**
     * Reports the snapshot as rejected only if the next hop rejected it. For any other failure, the outcome is
     * reported as unknown.
     */
    private static CompletionStage<Void> snapshotFailure(Throwable failure) {
        Throwable cause = Failures.cause(failure);
        RejectionReason reason =
                isRejected(cause) ? RejectionReason.ofSnapshot(cause) : RejectionReason.OUTCOME_UNKNOWN;
        return failWith(ErrorResponses.forPost(cause).withReason(reason));
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return isRemoved.test(id);
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        traffic.of(proxied, snapshot.peer()).snapshotEnded();
        snapshotLog.log(
                Level.INFO,
                "snapshot from member {} to member {} completed with status {}",
                proxied,
                snapshot.peer(),
                status);
    }

    /** The path of an intercepted message. A post that is deferred is later forwarded like a streamed message. */
    private final class ToMember implements Interceptor.Chain {

        private final Envelope received;
        private final boolean isPost;
        private final RoutedMessage routed;

        ToMember(Envelope received, boolean isPost) {
            this.received = received;
            this.isPost = isPost;
            this.routed = RoutedMessage.of(received.message());
        }

        @Override
        public RoutedMessage message() {
            return routed;
        }

        @Override
        public Direction direction() {
            return Direction.OUTBOUND;
        }

        @Override
        public Lane lane() {
            return isPost ? Lane.PIPELINE : routed.lane();
        }

        @Override
        public CompletionStage<Void> proceed() {
            return isPost ? post(received) : send(received.message(), received.peer());
        }

        @Override
        public Supplier<CompletionStage<Void>> defer() {
            BooleanSupplier isSendable = sender().map(peers -> peers.watchQueue(Envelope.of(received.message())))
                    .orElse(() -> false);
            return () -> {
                if (isSendable.getAsBoolean()) {
                    return send(received.message(), received.peer());
                }
                dropped(DropReason.STREAM_LOST.label());
                return RaftCallback.ACCEPTED;
            };
        }

        @Override
        public void dropped(String reason) {
            traffic.of(received.peer(), proxied).dropped(received.message().getType(), reason);
        }

        @Override
        public void cutStream(Throwable cause) {
            StreamType type = routed.lane() == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE;
            sender().ifPresent(peers -> peers.closeStream(proxied, type, Direction.OUTBOUND, cause));
        }

        /** Returns the transport that forwards for the sender, unless that member has just been removed. */
        private Optional<PeerManager> sender() {
            return Optional.ofNullable(proxies.apply(received.peer())).map(MemberProxy::manager);
        }
    }
}
