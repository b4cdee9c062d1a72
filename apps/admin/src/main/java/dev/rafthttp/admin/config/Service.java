package dev.rafthttp.admin.config;

import java.time.Duration;

/** A sidecar or relay, as the process that runs it sees it. Started once, by one thread, which also closes it. */
public interface Service extends AutoCloseable {
    /**
     * Starts it.
     *
     * @throws CannotRunException if it cannot run, for a reason outside of this process
     */
    void start();

    /** Announces the shutdown: reports not ready, emits the event {@code draining}, and goes on carrying messages. */
    void drain();

    /** Whether a Raft node or etcd member is connected, and may still need its messages carried. */
    boolean isAttached();

    /** How long a node may stay attached after {@link #drain}, and how long {@link #close} may take. */
    Duration grace();

    @Override
    void close();
}
