package dev.rafthttp.transport;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns an application whose calls leave its transport unable to send or receive. Thread-safe. */
final class UsageWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(JettyRaftTransport.class);

    /** An application may mount the servlets just after it has started the transport. */
    private static final Duration MOUNT_GRACE = Duration.ofSeconds(2);

    private final MemberId member;
    private final PeerRegistry peers;
    private final RateLimitedLogger sendLog = new RateLimitedLogger(JettyRaftTransport.class);

    /** The dialects whose paths are served, or whose absence has been logged. */
    private final Set<Dialect> settled = ConcurrentHashMap.newKeySet();

    private volatile boolean hasStarted;

    /** Owned by the timer. */
    private long checks;

    UsageWarnings(MemberId member, PeerRegistry peers, boolean listens) {
        this.member = member;
        this.peers = peers;
        if (listens) {
            settled.addAll(EnumSet.allOf(Dialect.class));
        }
    }

    void onStart() {
        hasStarted = true;
    }

    /** Records that the paths that peers of a dialect need have been mounted. */
    void onMount(Dialect dialect) {
        settled.add(dialect);
    }

    void onSend() {
        if (!hasStarted) {
            sendLog.warn("member {} is sending before its transport has started; call start()", member);
        }
    }

    /** Called every {@link CallbackNode#CHECK_INTERVAL} after the start, because peers may be added at any time. */
    void check() {
        if (++checks < MOUNT_GRACE.dividedBy(CallbackNode.CHECK_INTERVAL)) {
            return;
        }
        for (Peer peer : peers.all()) {
            if (!settled.add(peer.dialect())) {
                continue;
            }
            if (peer.dialect() == Dialect.PUSH) {
                LOG.warn(
                        "member {} neither listens nor is mounted, so it cannot receive messages from peer {}; call"
                                + " listen() on the builder, or mountOn()",
                        member,
                        peer.id());
            } else {
                LOG.warn(
                        "member {} does not serve /version, /members and /downgrade/enabled, which peer {} needs if it"
                                + " is an etcd member; call listen() on the builder, or both mountOn() and"
                                + " mountEtcdPathsOn()",
                        member,
                        peer.id());
            }
        }
    }
}
