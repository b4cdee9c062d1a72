package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.spi.StreamType;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the stream of etcd's dialect that a peer has dialled on one lane. It finishes the stream, and the peer dials it
 * again; docs/adr/0035. One thread at a time.
 */
final class ServedStreamRenewal {
    private static final Logger LOG = LoggerFactory.getLogger(ServedStreamRenewal.class);

    private final Peer peer;
    private final StreamType type;
    private final StreamDialer dialer;

    /** For which the stream was renewed last; empty if it never was. */
    private volatile Optional<Object> certificates = Optional.empty();

    /** @param dialer of this member's stream on the same lane */
    ServedStreamRenewal(Peer peer, StreamType type, StreamDialer dialer) {
        this.peer = peer;
        this.type = type;
        this.dialer = dialer;
    }

    /** Finishes the stream if that of this member has newer certificates. Then it is known that both accept them. */
    void finishIfOutdated() {
        Optional<Object> renewed = dialer.renewedCertificates();
        boolean isServed = peer.dialect() == Dialect.ETCD && peer.isAttached(type);
        if (!isServed || renewed.isEmpty() || renewed.equals(certificates)) {
            return;
        }
        certificates = renewed;
        // Other readers replace the stream themselves. A relay does not wait for that: it would close both halves.
        if (peer.isReadByEtcd(type) || !dialer.dialsByItself()) {
            LOG.info(
                    "ending the {} stream to peer {}, so that it dials again with {}",
                    type.label(),
                    peer.id(),
                    renewed.get());
            peer.finishStream(type);
        }
    }

    @Override
    public String toString() {
        return "renewal of the " + type.label() + " stream that peer " + peer.id() + " dials";
    }
}
