package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.jetty.LingeringClose;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * A request on its way to the next hop. If the response comes before the end of the body, {@link #leave} takes the body away from the
 * next hop's reader, which gets a failure, and {@link #rest} gives what is left of the body to another reader.
 *
 * <p>Any thread. Jetty reads the connection within {@code read}, {@code demand} and {@code fail}, and two threads must
 * never do that at once (docs/adr/0034). So these calls are guarded by this.
 *
 * <p>Both readers may demand more, but Jetty takes one demand at a time. {@link
 * #wanted} holds the latest. The demand of the rest's reader is never replaced.
 */
final class RelayedRequest extends Request.Wrapper {
    private final AtomicReference<@Nullable Runnable> wanted = new AtomicReference<>();

    // Guarded by this.
    private boolean read;
    private boolean ended;
    private boolean left;

    RelayedRequest(Request request) {
        super(request);
        ended = !LingeringClose.isAnnounced(request.getHeaders());
    }

    /** The next hop may read no more of the body. */
    private static final class LeftException extends IOException {
        private static final long serialVersionUID = 1;

        LeftException() {
            super("the next hop responded before the end of the body");
        }
    }

    @Override
    public synchronized Content.@Nullable Chunk read() {
        return left ? Content.Chunk.from(new LeftException()) : readOn();
    }

    private synchronized Content.@Nullable Chunk readOn() {
        Content.Chunk chunk = super.read();
        read = true;
        ended |= chunk != null && chunk.isLast();
        return chunk;
    }

    @Override
    public synchronized void demand(Runnable more) {
        if (!left && wanted.compareAndSet(null, more)) {
            super.demand(this::more);
        }
    }

    private synchronized void demandOfTheRest(Runnable more) {
        if (wanted.getAndSet(more) == null) {
            super.demand(this::more);
        }
    }

    private void more() {
        Runnable next = wanted.getAndSet(null);
        if (next == null) {
            return;
        }
        if (Thread.holdsLock(this)) {
            // Jetty calls back within a demand if it finds bytes. A reader must not run under the lock.
            getComponents().getExecutor().execute(next);
        } else {
            next.run();
        }
    }

    @Override
    public synchronized void fail(Throwable failure) {
        if (!left) {
            super.fail(failure);
        }
    }

    @Override
    public synchronized void fail(Throwable failure, boolean last) {
        if (!left) {
            super.fail(failure, last);
        }
    }

    /** Ends the reading for the next hop, because the exchange has failed. When this returns, the exchange may be ended. */
    synchronized void abandon() {
        left = true;
    }

    /**
     * Ends the reading for the next hop, which has responded.
     *
     * @return false if the body has been read to its end; or not at all, and its sender waits to be told to send it
     */
    synchronized boolean leave() {
        boolean isAwaited = !read && getHeaders().contains(HttpHeader.EXPECT);
        left |= !ended && !isAwaited;
        return left;
    }

    /** The request with what was left of its body. */
    Request rest() {
        return new Request.Wrapper(this) {
            @Override
            public Content.@Nullable Chunk read() {
                return readOn();
            }

            @Override
            public void demand(Runnable more) {
                demandOfTheRest(more);
            }
        };
    }
}
