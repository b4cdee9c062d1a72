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

    /** How long {@link #close} may take. */
    Duration grace();

    @Override
    void close();
}
