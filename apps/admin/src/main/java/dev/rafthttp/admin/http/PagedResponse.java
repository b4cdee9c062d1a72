package dev.rafthttp.admin.http;

import java.nio.ByteBuffer;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A response that lasts as long as its reader is connected. After each signal, it asks for one page and writes it.
 * While a page is being written, it does not ask for the next, so a slow reader takes no memory here.
 *
 * <p>Any thread may signal and end it. One of the server's threads at a time makes pages.
 */
public final class PagedResponse extends IteratingCallback {
    private static final Logger LOG = LoggerFactory.getLogger(PagedResponse.class);

    private final Response response;
    private final Callback exchange;
    private final Pages pages;
    private final EndPoint connection;
    private final ConnectionWatch watch;
    private final Executor executor;
    private final Executor pageMaker;
    private final Consumer<PagedResponse> atEnd;
    private final AtomicBoolean signalled = new AtomicBoolean();
    private volatile boolean closed;

    /** Whether the page maker has come since the last page. The first page needs no signal. */
    private volatile boolean isTurn = true;

    // Belong to the thread that writes.
    private boolean begun;
    private boolean ended;

    /** The content of the response. */
    public interface Pages {
        /** Everything that is new since the last call; empty if there is nothing new. */
        byte[] next();
    }

    /**
     * @param pageMaker runs what makes the next page, soon after each {@link #signal}. Must not do so within the signal
     * @param atEnd called once with this object, after the response has ended. Must not block
     */
    public PagedResponse(
            Request request,
            Response response,
            Callback exchange,
            Pages pages,
            Executor pageMaker,
            Consumer<PagedResponse> atEnd) {
        this.response = response;
        this.exchange = exchange;
        this.pages = pages;
        this.connection = request.getConnectionMetaData().getConnection().getEndPoint();
        this.watch = new ConnectionWatch(connection, this::hungUp);
        this.executor = request.getComponents().getExecutor();
        this.pageMaker = pageMaker;
        this.atEnd = atEnd;
        // Nothing new may come for hours, so there is no idle timeout.
        request.addIdleTimeoutListener(ignored -> false);
        // The connection ends with the response, so no further request is read from it.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
    }

    /** Sends the headers of the response, and the first page if there is one. */
    public void open() {
        iterate();
        try {
            watch.start();
        } catch (RuntimeException | Error e) {
            // Ends the response, and tells those that know of it.
            boolean ignored = abort(e);
        }
    }

    /** There is something new. Wakes a thread, unless one has already been woken for this response. */
    public void signal() {
        if (signalled.compareAndSet(false, true)) {
            try {
                pageMaker.execute(this::takeTurn);
            } catch (RuntimeException | Error e) {
                // Without a thread that is woken, no later signal would wake one either.
                LOG.debug("no thread is free, so the thread that signals writes", e);
                takeTurn();
            }
        }
    }

    private void takeTurn() {
        isTurn = true;
        iterate();
    }

    /** Ends the response after the page that is being written. */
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
        if (!begun) {
            begun = true;
            response.write(false, BufferUtil.EMPTY_BUFFER, this);
            return Action.SCHEDULED;
        }
        if (ended) {
            return Action.SUCCEEDED;
        }
        if (!isTurn && !closed) {
            // What has come since the last page has signalled. Without the pause, one reader could keep the page maker
            // from all others.
            return Action.IDLE;
        }
        isTurn = false;
        signalled.set(false);
        // Read before the last page is made, so that everything that came before the end is still written.
        ended = closed;
        byte[] page = pages.next();
        if (page.length == 0) {
            return ended ? Action.SUCCEEDED : Action.IDLE;
        }
        response.write(false, ByteBuffer.wrap(page), this);
        return Action.SCHEDULED;
    }

    @Override
    protected void onCompleteSuccess() {
        atEnd.accept(this);
        watch.stop();
        exchange.succeeded();
    }

    @Override
    protected void onCompleteFailure(Throwable cause) {
        atEnd.accept(this);
        watch.stop();
        exchange.failed(cause);
    }

    @Override
    public InvocationType getInvocationType() {
        return InvocationType.NON_BLOCKING;
    }
}
