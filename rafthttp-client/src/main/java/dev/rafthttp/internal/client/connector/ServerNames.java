package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.net.UrlHost;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/** Names the dialled host in the TLS handshake (SNI), by which a proxy chooses its certificate. The JDK omits a name without a dot. */
final class ServerNames implements SslContextFactory.Client.SniProvider {
    @Override
    public @Nullable List<SNIServerName> apply(SSLEngine engine, @Nullable List<SNIServerName> ofJdk) {
        String host = engine.getPeerHost();
        // WIRE: RFC 6066 allows no IP address.
        if (host == null || host.contains(".") || UrlHost.isLiteral(host)) {
            return ofJdk;
        }
        try {
            return List.of(new SNIHostName(host));
        } catch (IllegalArgumentException notAHostName) {
            // Such as a_b, for which a server in Java may end the handshake.
            return ofJdk;
        }
    }
}
