package dev.rafthttp.admin.client;

import dev.rafthttp.internal.tls.TlsContexts;
import dev.rafthttp.tls.PeerTls;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/** A PEM file of CA certificates for verifying servers. Immutable. */
public final class TrustedCa {
    private final Path file;

    private TrustedCa(Path file) {
        this.file = file;
    }

    /**
     * Validates that the file contains at least one certificate.
     *
     * @throws IOException if the file cannot be read or is invalid
     */
    public static TrustedCa read(Path file) throws IOException {
        TlsContexts.load(PeerTls.trustOnly(file));
        return new TrustedCa(file);
    }

    /** Returns the CA file's path. */
    public Path file() {
        return file;
    }

    /**
     * Creates a TLS context factory for one client. While the factory is running, changes to the CA file take effect
     * for new connections within 2 seconds.
     */
    SslContextFactory.Client newSslContextFactory() {
        return new SslContextFactory.Client() {
            private @Nullable Closeable watch;

            @Override
            protected void doStart() throws Exception {
                watch = TlsContexts.watch(PeerTls.trustOnly(file), this::use);
                super.doStart();
            }

            private void use(SSLContext context) {
                try {
                    reload(factory -> factory.setSslContext(context));
                } catch (Exception e) {
                    throw new IllegalStateException("cannot apply the CA certificates from " + file, e);
                }
            }

            @Override
            protected void doStop() throws Exception {
                IO.close(watch);
                super.doStop();
            }
        };
    }

    @Override
    public String toString() {
        return "CA file " + file;
    }
}
