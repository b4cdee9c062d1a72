package dev.rafthttp.admin.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.http.ConnectionWatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IteratingCallback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A streaming response that stays open until the client disconnects. Each signal causes one page to be fetched and
 * written. The next page is fetched only after the previous write completes, so nothing is buffered here for a slow
 * client. An idle response carries keep-alives, so that a proxy does not close it.
 *
 * <p>{@link #signal} and {@link #end} are thread-safe. Pages are fetched by one server thread at a time.
 */
public final class PagedResponse extends IteratingCallback {
    private static final Logger LOG = LoggerFactory.getLogger(PagedResponse.class);

    /** Well below the read timeouts of nginx and of common load balancers, which default to 60 s. */
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(15);

    private final Response response;
    private final Callback exchange;
    private final Pages pages;
    private final EndPoint connection;
    private final ConnectionWatch watch;
    private final Executor executor;
    private final Executor pageExecutor;
    private final Consumer<PagedResponse> onComplete;
    private final AtomicBoolean signaled = new AtomicBoolean();
    private final Scheduler timer;
    private volatile boolean closed;

    /** Set by the timer, and cleared by the next write. */
    private volatile boolean isKeepAliveDue;

    @GuardedBy("timerLock") private Scheduler.Task keepAlives = () -> false;

    @GuardedBy("timerLock") private boolean isComplete;

    private final Object timerLock = new Object();

    /**
     * Whether the next page may be fetched. Set by the page executor after each signal. Initially true, because the
     * first page is written without a signal.
     */
    private volatile boolean isTurn = true;

    // Confined to the writing thread.
    private boolean started;

    /** Supplies the response content. */
    public interface Pages {
        /**
         * Returns the next page, or an empty array if there is no new content. If more content remains after this page,
         * the implementation must signal the response again.
         */
        byte[] next();

        /** Returns content that a reader ignores between two pages. */
        String keepAlive();
    }

    /**
     * @param pageExecutor fetches the next page after each {@link #signal}; must not run tasks inline
     * @param onComplete called once after the response completes; must not block
     */
    public PagedResponse(
            Request request,
            Response response,
            Callback exchange,
            Pages pages,
            Executor pageExecutor,
            Consumer<PagedResponse> onComplete) {
        this.response = response;
        this.exchange = exchange;
        this.pages = pages;
        this.connection = request.getConnectionMetaData().getConnection().getEndPoint();
        this.watch = new ConnectionWatch(connection, this::hungUp);
        this.executor = request.getComponents().getExecutor();
        this.timer = request.getComponents().getScheduler();
        this.pageExecutor = pageExecutor;
        this.onComplete = onComplete;
        // The stream may be idle for hours, so ignore idle timeouts.
        request.addIdleTimeoutListener(ignored -> false);
        // ConnectionWatch consumes inbound bytes, so the connection cannot be reused.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
    }

    /** Sends the response headers and the first page, if any. */
    public void open() {
        open(KEEP_ALIVE_INTERVAL);
    }

    void open(Duration keepAliveInterval) {
        iterate();
        try {
            scheduleKeepAlive(keepAliveInterval);
            watch.start();
        } catch (RuntimeException | Error e) {
            // Aborting fails the response and runs the completion callbacks.
            boolean ignored = abort(e);
        }
    }

    private void scheduleKeepAlive(Duration interval) {
        Runnable tick = () -> {
            isKeepAliveDue = true;
            signal();
            scheduleKeepAlive(interval);
        };
        synchronized (timerLock) {
            if (!isComplete) {
                keepAlives = timer.schedule(tick, interval);
            }
        }
    }

    /** Signals that new content is available. Schedules a write unless one is already pending. */
    public void signal() {
        if (signaled.compareAndSet(false, true)) {
            try {
                pageExecutor.execute(this::takeTurn);
            } catch (RuntimeException | Error e) {
                // Fall back to writing on this thread. Otherwise the signaled flag would remain set and all later
                // signals would be ignored.
                LOG.debug("failed to schedule a response write; writing on the calling thread instead", e);
                takeTurn();
            }
        }
    }

    private void takeTurn() {
        isTurn = true;
        iterate();
    }

    /** Completes the response once all pending content has been written. */
    public void end() {
        closed = true;
        executor.execute(this::iterate);
    }

    private void hungUp() {
        closed = true;
        connection.close();
        executor.execute(this::iterate);
    }

    @Override
    protected Action process() {
        if (!started) {
            started = true;
            response.write(false, BufferUtil.EMPTY_BUFFER, this);
            return Action.SCHEDULED;
        }

        if (!isTurn && !closed) {
            // Yield, so that one reader cannot monopolize the page executor. If more content is available, another
            // signal is already pending.
            return Action.IDLE;
        }
        isTurn = false;
        signaled.set(false);
        // Read the closed flag before fetching the page, so that content added before end() is still written.
        boolean isLast = closed;
        byte[] page = pages.next();
        if (page.length == 0 && isKeepAliveDue && !isLast) {
            page = pages.keepAlive().getBytes(StandardCharsets.US_ASCII);
        }
        if (page.length == 0) {
            return isLast ? Action.SUCCEEDED : Action.IDLE;
        }
        isKeepAliveDue = false;
        response.write(false, ByteBuffer.wrap(page), this);
        return Action.SCHEDULED;
    }

    @Override
    protected void onCompleteSuccess() {
        release();
        exchange.succeeded();
    }

    @Override
    protected void onCompleteFailure(Throwable cause) {
        release();
        exchange.failed(cause);
    }

    private void release() {
        synchronized (timerLock) {
            isComplete = true;
            keepAlives.cancel();
        }
        onComplete.accept(this);
        watch.stop();
    }

    @Override
    public InvocationType getInvocationType() {
        return InvocationType.NON_BLOCKING;
    }
}
