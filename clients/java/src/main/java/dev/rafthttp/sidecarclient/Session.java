package dev.rafthttp.sidecarclient;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * A set of streaming requests to the sidecar, with their queues and threads. When any request terminates, all are
 * closed and the queues are discarded.
 *
 * <p>One thread calls {@link #connect}, {@link #awaitEnd} and {@link #close}; the other methods are thread-safe.
 */
final class Session implements AutoCloseable {
    /**
     * The maximum time for which the process may be suspended without ending the session. After a longer suspension,
     * received messages are discarded, because a stale proposal could overwrite newer writes.
     */
    static final Duration MAX_SUSPENSION = Duration.ofSeconds(4);

    /** The polling interval for detecting process suspension. */
    private static final long TICK_MILLIS = 250;

    /**
     * How long to wait for the threads to exit. Interrupted threads exit promptly unless they are blocked in a
     * callback.
     */
    private static final long JOIN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Context context;
    private final Outbox outbox;
    private final EventReader events;
    private final AtomicReference<@Nullable Throwable> endCause = new AtomicReference<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final List<AutoCloseable> resources = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile long lastTickNanos;
    private volatile boolean isConnected;

    /**
     * The dependencies shared by all sessions of a client.
     *
     * @param executor drains the backlogs of received messages
     * @param inlinesSnapshotData whether the sidecar should deliver separate data inside the message
     * @param clock a nanosecond clock such as {@link System#nanoTime}
     */
    record Context(
            LocalSidecar sidecar,
            DesiredPeers peers,
            Reports reports,
            RaftCallback callback,
            Executor executor,
            boolean inlinesSnapshotData,
            SeparateSnapshotHandler separateSnapshots,
            Consumer<SnapshotEvent> progress,
            Runnable draining,
            LongSupplier clock) {}

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    Session(Context context) {
        this.context = context;
        this.outbox = new Outbox(context.reports());
        this.events = new EventReader(context.reports(), outbox.snapshots(), context.progress(), context.draining());
    }

    /**
     * Opens the streaming requests. The event stream is opened first, so that no dropped message or snapshot result
     * goes unreported.
     *
     * @param publish called as soon as outgoing messages can be queued. It runs before any message is received, so that
     *     Raft's responses are not dropped
     */
    void connect(Runnable publish) throws IOException, InterruptedException, WrongSidecarException {
        SidecarHttp http = context.sidecar().http();
        context.sidecar().status();
        ServerSentEvents stream = new ServerSentEvents(register(http.get("/v1/events", Map.of())));
        if (stream.next().filter(first -> first.name().equals("run")).isEmpty()) {
            throw new IOException("the event stream did not start with a 'run' event");
        }
        // Fetch the status again, because the peers may have changed before the event stream was opened.
        SidecarStatus status = context.sidecar().status();
        events.active().addAll(status.active());
        context.peers().attach(outbox, status.peers());
        lastTickNanos = context.clock().getAsLong();
        publish.run();
        start("events", () -> events.read(stream));
        start("peers", context.peers()::synchronize);
        startReader("reader", MessageWriter.PATH + (context.inlinesSnapshotData() ? "?snapshot-data=inline" : ""));
        startReader("snapshot reader", MessageWriter.PATH + "/snapshots");

        MessageWriter writer = new MessageWriter(http, outbox);
        SidecarPost post = register(new SidecarPost(http, MessageWriter.PATH, this::end));
        post.open();
        start("writer", () -> writer.writeMessages(post));
        start("snapshot writer", writer::writeLargeSnapshots);
        isConnected = true;
    }

    private void startReader(String name, String path) throws IOException, InterruptedException {
        InputStream response = register(context.sidecar().http().get(path, Map.of()));
        MessageReader reader = register(new MessageReader(
                context.callback(), context.separateSnapshots(), context.executor(), outbox, this::isLive));
        start(name, () -> reader.read(response));
    }

    private <T extends AutoCloseable> T register(T resource) {
        resources.add(resource);
        return resource;
    }

    private void start(String name, Task task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                        end(new EOFException("response closed by the sidecar"));
                    } catch (Throwable failure) {
                        end(failure);
                    }
                },
                name + " of sidecar " + context.sidecar());
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    private void end(Throwable cause) {
        endCause.compareAndSet(null, cause);
        ended.countDown();
    }

    /** Returns whether received messages may be delivered. Terminates the session if the process was suspended. */
    private boolean isLive() {
        return isLiveAt(context.clock().getAsLong());
    }

    private boolean isLiveAt(long nowNanos) {
        long gapNanos = nowNanos - lastTickNanos;
        if (gapNanos >= MAX_SUSPENSION.toNanos()) {
            end(new IOException("the process was suspended for " + TimeUnit.NANOSECONDS.toMillis(gapNanos) + " ms"));
        }
        return endCause.get() == null;
    }

    /**
     * Blocks until the session terminates and returns the cause. While waiting, periodically records the time so that a
     * process suspension can be detected.
     */
    Throwable awaitEnd() throws InterruptedException {
        while (true) {
            long now = context.clock().getAsLong();
            if (isLiveAt(now)) {
                lastTickNanos = now;
            }
            Throwable cause = ended.await(TICK_MILLIS, TimeUnit.MILLISECONDS) ? endCause.get() : null;
            if (cause != null) {
                return cause;
            }
        }
    }

    Outbox outbox() {
        return outbox;
    }

    boolean isConnected() {
        return isConnected && endCause.get() == null;
    }

    boolean isReachable(MemberId peer) {
        return endCause.get() == null && events.active().contains(peer);
    }

    /** Closes the requests, discards the queues and reports the lost messages to Raft. */
    @Override
    public void close() {
        outbox.close();
        end(new IOException("the session was closed"));
        threads.forEach(Thread::interrupt);
        resources.forEach(IO::close);
        resources.clear();
        long deadline = System.nanoTime() + JOIN_NANOS;
        try {
            for (Thread thread : threads) {
                TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
