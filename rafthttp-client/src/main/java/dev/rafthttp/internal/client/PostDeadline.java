package dev.rafthttp.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.IdleTimeout;
import org.jspecify.annotations.Nullable;

/**
 * Aborts a post that gets no connection in time, or whose connection then stays silent, because Raft may be waiting for
 * the result. Thread-safe.
 *
 * <p>Jetty's timeouts do not ensure this. A restarted connect begins its timeout again. And if a TLS connection closes
 * just after the handshake, Jetty 12.1.15 may never complete the request, while a closed end point has no idle timeout.
 * See {@code PostDeadlineTest}.
 */
final class PostDeadline {
    private final Scheduler scheduler;
    private final Timers timers;
    private final AbortableRequest post;
    private final long silenceNanos;
    private final BooleanSupplier mayBeInTransit;
    private final LongSupplier maxIdleNanos;

    /** Null once the post has completed. */
    @GuardedBy("this") private @Nullable Cancellable timer = Cancellable.NONE;

    private PostDeadline(
            PeerEnvironment environment,
            AbortableRequest post,
            long silenceNanos,
            BooleanSupplier mayBeInTransit,
            LongSupplier maxIdleNanos) {
        this.scheduler = environment.scheduler();
        this.timers = environment.config().timers();
        this.post = post;
        this.silenceNanos = silenceNanos;
        this.mayBeInTransit = mayBeInTransit;
        this.maxIdleNanos = maxIdleNanos;
    }

    /**
     * Starts the deadline of a post that is about to be sent.
     *
     * @param silenceNanos how long its connection may neither read nor write
     * @param mayBeInTransit while it holds, the silence may last up to the snapshot timeout
     * @param maxIdleNanos how much of the current silence counts, which excludes a wait for the snapshot rate limit
     */
    static void start(
            PeerEnvironment environment,
            AbortableRequest post,
            long silenceNanos,
            BooleanSupplier mayBeInTransit,
            LongSupplier maxIdleNanos) {
        PostDeadline deadline = new PostDeadline(environment, post, silenceNanos, mayBeInTransit, maxIdleNanos);
        post.request()
                .idleTimeout(0, TimeUnit.MILLISECONDS)
                .onRequestBegin(connected -> deadline.schedule(deadline::checkSilence, silenceNanos))
                .onComplete(result -> deadline.cancel());
        // The DNS lookup may take one dial timeout before the connect begins.
        Timers timers = deadline.timers;
        long connectNanos =
                timers.dialTimeout().plus(PeerHttpClient.connectTimeout(timers)).toNanos();
        deadline.schedule(() -> deadline.expire("no connection", connectNanos), connectNanos);
    }

    private synchronized void schedule(Runnable task, long delayNanos) {
        if (timer != null) {
            timer.cancel();
            timer = scheduler.schedule(task, delayNanos);
        }
    }

    private synchronized void cancel() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private void checkSilence() {
        // Ask the socket, because on a slow link, even one buffer of the body can take longer than the timeout.
        EndPoint socket = ((Connection) post.request().getConnection()).getEndPoint();
        while (socket instanceof EndPoint.Wrapper tls) {
            socket = tls.unwrap();
        }
        long idleNanos =
                Math.min(TimeUnit.MILLISECONDS.toNanos(((IdleTimeout) socket).getIdleFor()), maxIdleNanos.getAsLong());
        long limitNanos = mayBeInTransit.getAsBoolean()
                ? Math.max(silenceNanos, timers.snapshotTimeout().toNanos())
                : silenceNanos;
        if (idleNanos >= limitNanos) {
            expire("no progress", limitNanos);
        } else {
            // During an extension, check at every tick whether the peer is still there.
            schedule(
                    this::checkSilence,
                    idleNanos < silenceNanos
                            ? silenceNanos - idleNanos
                            : timers.tickPeriod().toNanos());
        }
    }

    private void expire(String problem, long nanos) {
        post.abort(new TimeoutException(problem + " for " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms"));
    }
}
