package dev.rafthttp.admin.client;

import dev.rafthttp.internal.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/** A PEM file of CA certificates for verifying servers. Immutable. */
public final class TrustedCa {
    private final Path file;
    private final SSLContext context;

    private TrustedCa(Path file, SSLContext context) {
        this.file = file;
        this.context = context;
    }

    /**
     * Reads the file, which must contain at least one certificate.
     *
     * @throws IOException if the file cannot be read or is invalid
     */
    public static TrustedCa read(Path file) throws IOException {
        return new TrustedCa(file, TlsMaterial.trustOnly(file).newContext());
    }

    /** Rereads the file, and returns a client context that trusts only its CAs. */
    public SSLContext reload() throws IOException {
        return read(file).context;
    }

    SslContextFactory.Client newSslContextFactory() {
        SslContextFactory.Client factory = new SslContextFactory.Client();
        factory.setSslContext(context);
        return factory;
    }

    @Override
    public String toString() {
        return "CA file " + file;
    }
}
