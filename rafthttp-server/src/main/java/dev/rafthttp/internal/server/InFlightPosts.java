package dev.rafthttp.internal.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.Protocol;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts in-flight message and snapshot posts, so that a closing server can write their responses before it closes the
 * connections. Streams are not counted because they run indefinitely. Thread-safe.
 */
final class InFlightPosts extends Handler.Wrapper {
    private static final Logger LOG = LoggerFactory.getLogger(InFlightPosts.class);

    @GuardedBy("this") private int count;

    InFlightPosts(Handler handler) {
        super(handler);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = Request.getPathInContext(request);
        if (path.equals(Protocol.PIPELINE_PATH) || path.equals(Protocol.SNAPSHOT_PATH)) {
            add(1);
            Request.addCompletionListener(request, failure -> add(-1));
        }
        return super.handle(request, response, callback);
    }

    private synchronized void add(int change) {
        count += change;
        notifyAll();
    }

    /** Waits until all responses are written or the timeout expires. */
    synchronized void await(long millis) {
        if (!Interrupts.awaitUninterruptibly(millis, this::awaitNone)) {
            LOG.warn("aborting {} still in flight after {} ms", LogText.count(count, "POST request"), millis);
        }
    }

    private synchronized boolean awaitNone(long timeout, TimeUnit unit) throws InterruptedException {
        long end = System.nanoTime() + unit.toNanos(timeout);
        while (count > 0 && end - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
        }
        return count == 0;
    }
}
