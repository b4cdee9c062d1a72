package dev.rafthttp.internal.http;

import dev.rafthttp.internal.net.UrlHost;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once if a member or relay has a peer port without TLS that other hosts can reach. Thread-safe. */
public final class PlainPortWarning {
    private static final Logger LOG = LoggerFactory.getLogger(PlainPortWarning.class);

    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Checks URLs that have just been bound. Resolves their hosts, and may therefore block. */
    public void check(List<URI> bound) {
        for (URI url : bound) {
            if (url.getScheme().equals("http") && !isLoopback(UrlHost.of(url)) && !hasWarned.getAndSet(true)) {
                LOG.warn(
                        "peer port {} has no TLS, so anyone who reaches it can act as a member;"
                                + " enable mutual TLS, or admit only the members with a firewall",
                        url);
            }
        }
    }

    private static boolean isLoopback(UrlHost host) {
        InetSocketAddress address = new InetSocketAddress(host.name(), host.port());
        return !address.isUnresolved() && address.getAddress().isLoopbackAddress();
    }
}
