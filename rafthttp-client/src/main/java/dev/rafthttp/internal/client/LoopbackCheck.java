package dev.rafthttp.internal.client;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.net.UrlHost;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once if a member listens only on loopback, has a remote peer, and has no proxy in front of it. The usual cause
 * is a hosts file that maps the host's own name to 127.0.1.1, as Debian's does.
 *
 * <p>The check receives the addresses of each dial, so it also covers peers that are added, moved or resolved later.
 * Thread-safe.
 */
final class LoopbackCheck implements Consumer<List<InetSocketAddress>> {
    private static final Logger LOG = LoggerFactory.getLogger(LoopbackCheck.class);

    /** A proxy that forwards to a loopback address is on this host, so it accepts a connection quickly. */
    private static final int CONNECT_TIMEOUT_MILLIS = 500;

    private final MemberId member;
    private final List<URI> listen;
    private final List<URI> advertised;
    private final Executor executor;
    private final AtomicBoolean started = new AtomicBoolean();

    /**
     * @param listen at least one URL
     * @param executor runs the check, which blocks
     */
    LoopbackCheck(MemberId member, List<URI> listen, List<URI> advertised, Executor executor) {
        this.member = member;
        this.listen = listen;
        this.advertised = advertised;
        this.executor = executor;
    }

    /** Runs the check for peers that have not been dialed, and contacts none of them. Blocks to resolve their hosts. */
    void acceptUrls(List<URI> peers) {
        peers.stream()
                .map(UrlHost::of)
                .map(host -> new InetSocketAddress(host.name(), host.port()))
                .filter(address -> !address.isUnresolved())
                .forEach(address -> accept(List.of(address)));
    }

    @Override
    public void accept(List<InetSocketAddress> peer) {
        if (peer.stream().map(InetSocketAddress::getAddress).noneMatch(LoopbackCheck::isThisHost)
                && started.compareAndSet(false, true)) {
            executor.execute(() -> check(peer.get(0)));
        }
    }

    private static boolean isThisHost(InetAddress address) {
        return address.isLoopbackAddress() || address.isAnyLocalAddress();
    }

    private void check(InetSocketAddress peer) {
        List<InetSocketAddress> bound = listen.stream()
                .map(UrlHost::of)
                .map(host -> new InetSocketAddress(host.name(), host.port()))
                .toList();
        if (bound.stream()
                        .allMatch(address ->
                                !address.isUnresolved() && address.getAddress().isLoopbackAddress())
                && advertised.stream().map(UrlHost::of).noneMatch(host -> isProxy(host, bound))) {
            LOG.warn(
                    "member {} listens only on loopback ({} is {}), so the remote peer at {} cannot connect to it;"
                            + " listen on an address that peers can reach, such as 0.0.0.0, or advertise the URL of"
                            + " a proxy",
                    member,
                    listen.get(0),
                    bound.get(0).getAddress().getHostAddress(),
                    peer.getHostString());
        }
    }

    /** Returns whether an advertised URL belongs to a proxy: it has another port, or another server accepts there. */
    private static boolean isProxy(UrlHost advertised, List<InetSocketAddress> bound) {
        if (bound.stream().noneMatch(address -> address.getPort() == advertised.port())) {
            return true;
        }
        try {
            for (InetAddress address : InetAddress.getAllByName(advertised.name())) {
                if (!isThisHost(address) && accepts(new InetSocketAddress(address, advertised.port()))) {
                    return true;
                }
            }
            return false;
        } catch (UnknownHostException e) {
            // A name that only the peers can resolve is no evidence of a mistake.
            return true;
        }
    }

    private static boolean accepts(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address, CONNECT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
