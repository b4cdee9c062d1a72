package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.net.UrlHost;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * Adds SNI for host names that contain no dot. The JDK omits SNI for such names, but proxies need it to select a
 * certificate.
 */
final class ServerNames implements SslContextFactory.Client.SniProvider {
    @Override
    public @Nullable List<SNIServerName> apply(SSLEngine engine, @Nullable List<SNIServerName> defaults) {
        String host = engine.getPeerHost();
        // WIRE: RFC 6066 forbids IP addresses in SNI.
        if (host == null || host.contains(".") || UrlHost.isLiteral(host)) {
            return defaults;
        }
        try {
            return List.of(new SNIHostName(host));
        } catch (IllegalArgumentException notAHostName) {
            // Omit SNI for an invalid name such as a_b, because a Java server may abort the handshake.
            return defaults;
        }
    }
}
