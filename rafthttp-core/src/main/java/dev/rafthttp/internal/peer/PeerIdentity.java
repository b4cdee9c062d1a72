package dev.rafthttp.internal.peer;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.health.PeerHealth;
import dev.rafthttp.internal.health.RestartDetector;
import dev.rafthttp.internal.peer.receive.DuplicateMemberDetector;
import dev.rafthttp.internal.peer.receive.StreamOrigin;
import dev.rafthttp.internal.peer.send.Pipeline;
import dev.rafthttp.internal.protocol.Incarnation;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks who is behind a {@link Peer}'s member ID. The member may restart, run twice by mistake, or lose the trust in
 * its certificate. The network code reports what each request and response reveals about that. Thread-safe.
 */
public final class PeerIdentity {
    private final PeerHealth health;
    private final Pipeline pipeline;
    private final Mailbox bulk;
    private final RestartDetector restarts;
    private final DuplicateMemberDetector duplicates;
    private final Consumer<Incarnation> onReplaced;
    private final Set<Runnable> certificateChecks = ConcurrentHashMap.newKeySet();

    /** Written in the pipeline's mailbox, so that no post that was queued for one incarnation is addressed to the next. */
    private volatile @Nullable Incarnation incarnation;

    /** The incarnation whose stream was accepted last. */
    private final AtomicReference<@Nullable Incarnation> dialer = new AtomicReference<>();

    /**
     * @param bulk the pipeline's mailbox
     * @param onReplaced receives a process of the peer when another one has taken over one of its streams
     */
    PeerIdentity(
            PeerHealth health,
            Pipeline pipeline,
            Mailbox bulk,
            RestartDetector restarts,
            DuplicateMemberDetector duplicates,
            Consumer<Incarnation> onReplaced) {
        this.onReplaced = onReplaced;
        this.health = health;
        this.pipeline = pipeline;
        this.bulk = bulk;
        this.restarts = restarts;
        this.duplicates = duplicates;
    }

    /** Returns the peer's last known incarnation, to which posts are addressed, or null if it is unknown. */
    public @Nullable Incarnation incarnation() {
        return incarnation;
    }

    /** Records the incarnation that the peer stated, or null if the peer states none or is not running. */
    public void incarnationAnnounced(@Nullable Incarnation next) {
        health.identified(next);
        bulk.execute(() -> {
            Incarnation previous = incarnation;
            // A slow response may state an incarnation that has since been replaced.
            if (next != null && next.precedes(previous)) {
                return;
            }
            incarnation = next;
            if (previous != null && !previous.equals(next)) {
                pipeline.peerRestarted();
            }
        });
    }

    /** Records the incarnation that sent an authenticated request, or null if it states none, as with etcd. */
    public void requested(@Nullable Incarnation sender) {
        restarts.requested(sender);
        // Without a stream to the peer, only the rejection of the next post would reveal its new node. A request from
        // another process proves nothing, because it may be late.
        Incarnation known = incarnation();
        if (known != null && known.precedes(sender)) {
            incarnationAnnounced(sender);
        }
    }

    /** Records the incarnation that responded to a probe, or null if the response stated none. */
    public void probed(@Nullable Incarnation responder) {
        duplicates.probed(responder);
    }

    /** Assigns a lane to the requesting process, or returns another process that has priority. */
    public Optional<StreamOrigin> claimStream(StreamType type, StreamOrigin origin) {
        Optional<StreamOrigin> winner = duplicates.claimStream(type, origin);
        Incarnation next = origin.incarnation();
        if (winner.isEmpty() && next != null) {
            health.identified(next);
            Incarnation previous = dialer.getAndSet(next);
            if (previous != null && !previous.isSameProcessAs(next)) {
                onReplaced.accept(previous);
            }
        }
        return winner;
    }

    /** Returns the process that has priority over the sender of a post, or empty if the post is allowed. */
    public Optional<StreamOrigin> checkPost(StreamOrigin origin) {
        Optional<StreamOrigin> winner = duplicates.checkPost(origin);
        if (winner.isEmpty()) {
            health.identified(origin.incarnation());
        }
        return winner;
    }

    /**
     * Registers the certificate check of a stream that the peer has dialed, and runs it.
     *
     * @param check closes the stream if its certificate is no longer trusted
     * @return a task that unregisters the check
     */
    public Runnable watchCertificate(Runnable check) {
        certificateChecks.add(check);
        check.run();
        return () -> certificateChecks.remove(check);
    }

    /** Runs all certificate checks. Call when the peer's URLs, its name or the TLS files may have changed. */
    public void recheckCertificates() {
        certificateChecks.forEach(Runnable::run);
    }
}
