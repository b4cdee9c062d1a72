package dev.rafthttp.internal.server.connector;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Closes connections whose TLS handshake does not end in time. The idle timeout is not enough, because a client that
 * sends one byte now and then is never idle. Any thread.
 */
final class HandshakeDeadline implements Connection.Listener, SslHandshakeListener {
    /** As in the newest etcd. A handshake takes a few round trips, and a few milliseconds of CPU at each end. */
    static final long LIMIT_SECONDS = 10;

    private final Scheduler scheduler;
    private final RefusedHandshakes refused;
    private final Map<SSLEngine, Scheduler.Task> underWay = new ConcurrentHashMap<>();

    HandshakeDeadline(Scheduler scheduler, RefusedHandshakes refused) {
        this.scheduler = scheduler;
        this.refused = refused;
    }

    /** Called before the first byte is read. */
    @Override
    public void onOpened(Connection connection) {
        if (connection instanceof SslConnection tls) {
            underWay.put(tls.getSSLEngine(), scheduler.schedule(() -> expire(tls), LIMIT_SECONDS, TimeUnit.SECONDS));
        }
    }

    @Override
    public void handshakeSucceeded(Event event) {
        end(event.getSSLEngine());
    }

    @Override
    public void onClosed(Connection connection) {
        if (connection instanceof SslConnection tls) {
            end(tls.getSSLEngine());
        }
    }

    private void end(SSLEngine engine) {
        Scheduler.Task deadline = underWay.remove(engine);
        if (deadline != null) {
            deadline.cancel();
        }
    }

    private void expire(SslConnection connection) {
        if (underWay.remove(connection.getSSLEngine()) != null) {
            EndPoint endPoint = connection.getEndPoint();
            TimeoutException late = new TimeoutException("no whole handshake within " + LIMIT_SECONDS + " s");
            refused.log(endPoint.getRemoteSocketAddress(), late);
            endPoint.close(late);
        }
    }
}
