package dev.rafthttp.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.protocol.Incarnation;
import java.net.InetAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The address from which a peer's latest stream came. It is dialed after the addresses from DNS, so that a peer that
 * returns at a new address is reachable while its name is stale. Thread-safe.
 *
 * <p>The source address also differs from those in DNS if the name leads to a proxy, which should not be bypassed when
 * it fails. The address is therefore retired once the name has led to the process that sends from it, by way of another
 * address. That may happen before or after its stream arrives, because both members dial independently.
 */
final class SourceAddress {
    private static final Logger LOG = LoggerFactory.getLogger(SourceAddress.class);

    private final MemberId peer;

    @GuardedBy("this") private @Nullable InetAddress address;

    /** The process whose stream was accepted last. */
    @GuardedBy("this") private @Nullable String sender;

    /** The process that responded last at an address from DNS, and that address. */
    @GuardedBy("this") private @Nullable String responder;

    @GuardedBy("this") private @Nullable InetAddress resolved;

    @GuardedBy("this") private @Nullable InetAddress retired;

    @GuardedBy("this") private boolean hasLogged;

    SourceAddress(MemberId peer) {
        this.peer = peer;
    }

    /** Returns the address to dial, or null if there is none. */
    synchronized @Nullable InetAddress get() {
        return Objects.equals(address, retired) ? null : address;
    }

    /**
     * Records an accepted stream.
     *
     * @param source null if the stream's address must not be dialed
     * @return whether there is a new address to dial
     */
    synchronized boolean recordStream(@Nullable InetAddress source, @Nullable Incarnation from) {
        boolean hasChanged = !Objects.equals(source, address);
        if (hasChanged) {
            address = source;
            hasLogged = false;
        }
        // An earlier response counts only for a process's first address. A process can also move while it runs.
        String process = processOf(from);
        if (!process.equals(sender)) {
            sender = process;
            retireIfProxied();
        }
        return hasChanged && get() != null;
    }

    /** Records that the peer has responded at an address from DNS. */
    synchronized void recordResolvedResponse(InetAddress at, @Nullable Incarnation from) {
        resolved = at;
        responder = processOf(from);
        retireIfProxied();
    }

    @GuardedBy("this") private void retireIfProxied() {
        if (address != null && Objects.equals(sender, responder)) {
            retired = address.equals(resolved) ? null : address;
        }
    }

    /** Records that the peer has responded at an address that its host name does not resolve to. */
    void recordOtherResponse(InetAddress at, String host) {
        synchronized (this) {
            if (hasLogged || !at.equals(get())) {
                return;
            }
            hasLogged = true;
        }
        LOG.warn("peer {} is unreachable at {}; using its source address {}", peer, host, at.getHostAddress());
    }

    private static String processOf(@Nullable Incarnation incarnation) {
        return incarnation == null ? "" : incarnation.process();
    }
}
