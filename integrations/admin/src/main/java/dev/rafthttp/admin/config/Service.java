package dev.rafthttp.admin.config;

import dev.rafthttp.MemberId;
import java.time.Duration;
import java.util.Optional;

/**
 * A sidecar or relay that can be started, drained and closed. Must be started only once, and closed by the thread that
 * started it.
 */
public interface Service extends AutoCloseable {
    /**
     * Starts the service.
     *
     * @throws CannotRunException if an external condition prevents it from starting
     */
    void start();

    /**
     * Begins a graceful shutdown: reports not ready and emits the {@code draining} event, but keeps forwarding
     * messages.
     */
    void drain();

    /** Returns whether a Raft node or etcd member is still connected. */
    boolean isAttached();

    /**
     * Returns the shutdown grace period. The period is used twice: first to wait for the node to detach after {@link
     * #drain}, and then to wait for in-flight messages in {@link #close}.
     */
    Duration grace();

    /** Returns the name under which the status shows a member, if it has one. Does not block. */
    Optional<String> nameOf(MemberId member);

    @Override
    void close();
}
