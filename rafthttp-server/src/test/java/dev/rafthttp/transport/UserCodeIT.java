package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that every application callback of member A may reenter the transport or throw. */
class UserCodeIT {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final MemberId A = new MemberId(0xa54);
    private static final MemberId B = new MemberId(0xb54);
    private static final MemberId UNKNOWN = new MemberId(0xc54);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final URI urlA = FreeUrls.next();
    private final URI urlB = FreeUrls.next();
    private final ExecutorService usersExecutor = Executors.newCachedThreadPool();
    private final Set<String> locksHeld = ConcurrentHashMap.newKeySet();
    private final Set<Long> received = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean streamClosed = new AtomicBoolean();
    private final AtomicLong indexes = new AtomicLong();
    private final AtomicBoolean armed = new AtomicBoolean();
    private final CompletableFuture<Void> called = new CompletableFuture<>();
    private final List<JettyRaftTransport> transports = new ArrayList<>();

    @TempDir
    private Path directory;

    private String hook = "";
    private Call call = Call.USE;
    private volatile JettyRaftTransport a;
    private JettyRaftTransport b;
    private volatile boolean isRemovedAtB;

    /** The action that the callback performs once. */
    private enum Call {
        USE,
        REMOVE_PEER,
        CLOSE,
        CLOSE_ON_USERS_EXECUTOR,
        THROW
    }

    /** An event that the test triggers, and the callback methods that the event invokes. */
    private enum Event {
        CONNECT(
                UserCodeIT::connect,
                "TransportListener.forPeer",
                "PeerEvent.Started",
                "PeerEvent.ActiveChanged",
                "PeerEvent.StreamOpened"),
        MESSAGES(
                UserCodeIT::exchange,
                "RaftCallback.process",
                "RaftCallback.isIdRemoved",
                "PeerListener.sent",
                "PeerListener.received",
                "PeerEvent.RoundTrip"),
        SEND_SNAPSHOT(
                test -> test.sendSnapshot(test.a, A, B),
                "SnapshotSource.size",
                "SnapshotSource.read",
                "SnapshotSource.close",
                "CompletionStage.whenComplete",
                "RaftCallback.reportSnapshot",
                "PeerEvent.SnapshotEnded"),
        RECEIVE_SNAPSHOT(
                test -> test.sendSnapshot(test.b, B, A),
                "SnapshotReceiver.directory",
                "SnapshotReceiver.freeBytes",
                "SnapshotReceiver.receive",
                "PeerEvent.SnapshotEnded"),
        OUTAGE(
                UserCodeIT::outage,
                "RaftCallback.reportUnreachable",
                "PeerEvent.Unreachable",
                "PeerEvent.ActiveChanged",
                "PeerEvent.StreamClosed",
                "PeerEvent.DialFailed",
                "PeerEvent.Dropped"),
        SEND_TO_UNKNOWN(
                test -> test.a.send(new Envelope(UNKNOWN, 7, test.message(A, UNKNOWN))),
                "RaftCallback.reportDropped",
                "TransportListener.forUnknown"),
        INTRODUCTION(UserCodeIT::introduce, "RemotePolicy.allows"),
        REMOVE_PEER(test -> test.a.removePeer(B), "PeerEvent.Closed"),
        REMOVAL(UserCodeIT::removeAtB, "RaftCallback.reportRemoved");

        @SuppressWarnings("ImmutableEnumChecker") // The lambda is stateless.
        private final Consumer<UserCodeIT> cause;

        @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
        private final List<String> hooks;

        Event(Consumer<UserCodeIT> cause, String... hooks) {
            this.cause = cause;
            this.hooks = List.of(hooks);
        }
    }

    static Stream<Arguments> cases() {
        return Stream.of(Event.values())
                .flatMap(event -> event.hooks.stream()
                        .flatMap(hook -> Stream.of(Call.values()).map(call -> Arguments.of(event, hook, call))));
    }

    @AfterEach
    void close() {
        armed.set(false);
        transports.forEach(JettyRaftTransport::close);
        usersExecutor.shutdown();
    }

    @ParameterizedTest(name = "{0}: {1} does {2}")
    @MethodSource("cases")
    @ExpectedErrors("thrown by the test in")
    void shouldTolerateReentrantAndThrowingCallbacks(Event event, String hook, Call call) throws IOException {
        this.hook = hook;
        this.call = call;
        start();
        if (event != Event.CONNECT) {
            connect();
            // Wait for the streams, so that messages do not use the pipeline.
            until(() -> isAttached(a) && isAttached(b));
        }

        armed.set(true);
        event.cause.accept(this);

        assertThat(called).succeedsWithin(TIMEOUT);
        if (isClosed()) {
            until(() -> Thread.getAllStackTraces().keySet().stream()
                    .noneMatch(thread -> thread.getName().startsWith("rafthttp-" + A)));
        } else if (event != Event.REMOVAL) {
            if (event == Event.OUTAGE) {
                b = other(B, urlB);
            }
            a.addPeer(B, List.of(urlB));
            exchange();
            assertThat(sendSnapshot(a, A, B)).succeedsWithin(TIMEOUT);
            assertThat(sendSnapshot(b, B, A)).succeedsWithin(TIMEOUT);
        }
        if (call == Call.THROW && event == Event.MESSAGES) {
            assertThat(streamClosed).isFalse();
        }
        assertThat(locksHeld).isEmpty();
    }

    private void start() throws IOException {
        TransportListener listener = peer -> spy(PeerListener.class, PeerListener.NONE);
        JettyRaftTransport.Builder builder = builder(A, urlA)
                // Use a long close timeout, so that the test fails if close() waits for the thread that called it.
                .closeTimeout(TIMEOUT.multipliedBy(20))
                .listener(spy(TransportListener.class, listener))
                .remotePolicy(spy(RemotePolicy.class, (id, urls) -> false))
                .snapshotReceiver(spy(SnapshotReceiver.class, new FileSnapshotStore(directory)));
        if (call == Call.CLOSE_ON_USERS_EXECUTOR) {
            builder.executor(usersExecutor);
        }
        a = builder.build(spy(RaftCallback.class, this::record));
        transports.add(a);
        a.start();
        Files.createDirectory(directory.resolve("others"));
        b = other(B, urlB);
    }

    private static JettyRaftTransport.Builder builder(MemberId id, URI url) {
        return JettyRaftTransport.builder(id, CLUSTER)
                .listen(url.getHost(), url.getPort())
                .advertisedUrls(List.of(url))
                .groups(true);
    }

    private JettyRaftTransport other(MemberId id, URI url) {
        JettyRaftTransport transport = builder(id, url)
                .peer(A, urlA.toString())
                .snapshotReceiver(
                        new FileSnapshotStore(directory.resolve("others").resolve(id.toString())))
                .build(new RaftCallback() {
                    @Override
                    public CompletionStage<Void> process(Envelope envelope) {
                        return record(envelope);
                    }

                    @Override
                    public boolean isIdRemoved(MemberId member) {
                        return isRemovedAtB;
                    }
                });
        transports.add(transport);
        transport.start();
        return transport;
    }

    private CompletionStage<Void> record(Envelope envelope) {
        received.add(envelope.message().getIndex());
        return RaftCallback.ACCEPTED;
    }

    private <T> T spy(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> {
            enter(
                    args != null && args[0] instanceof PeerEvent event
                            ? "PeerEvent." + event.getClass().getSimpleName()
                            : type.getSimpleName() + "." + method.getName());
            try {
                return method.invoke(target, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private void enter(String method) {
        if (method.equals("PeerEvent.StreamClosed") && called.isDone()) {
            streamClosed.set(true);
        }
        if (!method.equals(hook)) {
            return;
        }
        long[] thread = {Thread.currentThread().getId()};
        for (MonitorInfo lock : ManagementFactory.getThreadMXBean()
                .getThreadInfo(thread, true, false)[0]
                .getLockedMonitors()) {
            locksHeld.add(String.valueOf(lock.getLockedStackFrame()));
        }
        if (!armed.compareAndSet(true, false)) {
            return;
        }
        if (call == Call.THROW) {
            called.complete(null);
            throw new AssertionError("thrown by the test in " + hook);
        }
        try {
            callBack();
            called.complete(null);
        } catch (RuntimeException e) {
            called.completeExceptionally(e);
        }
    }

    private void callBack() {
        switch (call) {
            case REMOVE_PEER -> a.removePeer(B);
            case CLOSE, CLOSE_ON_USERS_EXECUTOR -> a.close();
            default -> {
                Objects.requireNonNull(a.status());
                Objects.requireNonNull(a.urls());
                a.send(message(A, B));
                MemberId added = new MemberId(0xd54);
                a.addPeer(added, List.of(URI.create("http://127.0.0.1:1")));
                a.removePeer(added);
            }
        }
    }

    private static boolean isAttached(JettyRaftTransport transport) {
        return transport.status().peers().get(0).lanes().get(Lane.MESSAGE).attached();
    }

    private boolean isClosed() {
        return called.isDone() && (call == Call.CLOSE || call == Call.CLOSE_ON_USERS_EXECUTOR);
    }

    private void connect() {
        a.addPeer(B, List.of(urlB));
    }

    /** Waits until a message is delivered in each direction, unless the callback's action makes delivery impossible. */
    private void exchange() {
        boolean wasCalled = called.isDone();
        Message toB = message(A, B);
        Message toA = message(B, A);
        until(() -> {
            a.send(toB);
            b.send(toA);
            return received.containsAll(Set.of(toB.getIndex(), toA.getIndex())) || (called.isDone() && !wasCalled);
        });
    }

    private void outage() {
        b.close();
        until(() -> {
            a.send(message(A, B));
            return called.isDone();
        });
    }

    private void introduce() {
        JettyRaftTransport unknown = other(UNKNOWN, FreeUrls.next());
        until(() -> {
            unknown.send(message(UNKNOWN, A));
            return called.isDone();
        });
    }

    private void removeAtB() {
        isRemovedAtB = true;
        b.removePeer(A);
    }

    private CompletableFuture<Void> sendSnapshot(JettyRaftTransport sender, MemberId from, MemberId to) {
        Message.Builder snapshot = message(from, to).toBuilder().setType(MessageType.MsgSnap);
        snapshot.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(snapshot.getIndex());
        SnapshotSource data = SnapshotSource.of(ByteString.copyFrom(new byte[100]));
        return sender.sendSnapshot(Envelope.of(snapshot.build()), spy(SnapshotSource.class, data))
                .whenComplete((done, failure) -> enter("CompletionStage.whenComplete"))
                .toCompletableFuture();
    }

    private Message message(MemberId from, MemberId to) {
        return Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setFrom(from.value())
                .setTo(to.value())
                .setIndex(indexes.incrementAndGet())
                .build();
    }

    private static void until(BooleanSupplier condition) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(condition::getAsBoolean);
    }
}
