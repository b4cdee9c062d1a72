package dev.rafthttp.testkit;

import java.time.Duration;

/** The timeout of transports that tests run over real sockets. A test of a timer sets that timer itself. */
public final class Timeouts {
    /**
     * Longer than any pause of a busy machine. Pass it to a builder's {@code unreachableTimeout}, from which the dial
     * and stream timeouts are derived.
     */
    public static final Duration LONG = Duration.ofMinutes(1);

    private Timeouts() {}
}
