package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.jetty.SharedBufferPool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * A TLS connection that writes several records in one system call, where Jetty would make one for every 16 KiB. Only
 * the application data of one write is combined, so no record waits for later data. Everything else remains Jetty's,
 * including the release of the buffer once it has been written.
 *
 * <p>It uses heap buffers, because the JDK's ciphers work on arrays and copy a direct buffer piece by piece.
 */
final class BatchingSslConnection extends SslConnection {
    private final BatchPool pool;

    /** Jetty asks for buffers of one record. This pool returns larger ones while more than that is being written. */
    private static final class BatchPool extends ByteBufferPool.Wrapper {
        /** A concurrent read may get a large buffer too, which is harmless. */
        volatile boolean isBatching;

        BatchPool(ByteBufferPool pool) {
            super(pool);
        }

        @Override
        public RetainableByteBuffer.Mutable acquire(int size, boolean direct) {
            return super.acquire(isBatching ? Math.max(size, SharedBufferPool.MAX_BUFFER_BYTES) : size, direct);
        }
    }

    BatchingSslConnection(
            ByteBufferPool pool, Executor executor, SslContextFactory tls, EndPoint socket, SSLEngine engine) {
        this(new BatchPool(pool), executor, tls, socket, engine);
    }

    private BatchingSslConnection(
            BatchPool pool, Executor executor, SslContextFactory tls, EndPoint socket, SSLEngine engine) {
        super(pool, executor, tls, socket, engine, false, false);
        this.pool = pool;
    }

    @Override
    protected SslEndPoint newSslEndPoint() {
        return new SslEndPoint() {
            @Override
            public boolean flush(ByteBuffer... data) throws IOException {
                if (BufferUtil.remaining(data) <= recordBytes()) {
                    return super.flush(data);
                }
                pool.isBatching = true;
                try {
                    return super.flush(data);
                } finally {
                    pool.isBatching = false;
                }
            }
        };
    }

    /** Returns the statuses of the last record, so that Jetty sees a key update or a close as if it had written that. */
    @Override
    protected SSLEngineResult wrap(SSLEngine engine, ByteBuffer[] input, ByteBuffer output) throws SSLException {
        SSLEngineResult last = engine.wrap(input, output);
        SSLEngineResult all = last;
        while (isOnlyData(last) && !BufferUtil.isEmpty(input) && output.remaining() >= recordBytes()) {
            last = engine.wrap(input, output);
            all = new SSLEngineResult(
                    last.getStatus(),
                    last.getHandshakeStatus(),
                    all.bytesConsumed() + last.bytesConsumed(),
                    all.bytesProduced() + last.bytesProduced());
        }
        return all;
    }

    private static boolean isOnlyData(SSLEngineResult result) {
        return result.getStatus() == Status.OK
                && result.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                && result.bytesConsumed() > 0;
    }

    private int recordBytes() {
        return getSSLEngine().getSession().getPacketBufferSize();
    }
}
