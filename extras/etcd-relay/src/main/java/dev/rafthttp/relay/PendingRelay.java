package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Service;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;

/** Creates and starts a relay once its {@link Identity} is known. Must be started and closed by the same thread. */
public final class PendingRelay implements Service {
    private final IdentityLookup lookup;
    private final Function<Identity, Relay> factory;
    private final Duration grace;
    private final CountDownLatch stop;
    private volatile Optional<Relay> relay = Optional.empty();

    /** @param stop cancels the lookup when counted down */
    public PendingRelay(IdentityLookup lookup, Function<Identity, Relay> factory, Duration grace, CountDownLatch stop) {
        this.lookup = lookup;
        this.factory = factory;
        this.grace = grace;
        this.stop = stop;
    }

    /** Blocks until the relay is running or the lookup is canceled. */
    @Override
    public void start() {
        try {
            relay = lookup.await(stop).map(factory);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        relay.ifPresent(Relay::start);
    }

    @Override
    public void drain() {
        relay.ifPresent(Relay::drain);
    }

    @Override
    public boolean isAttached() {
        return relay.filter(Relay::isAttached).isPresent();
    }

    @Override
    public Duration grace() {
        return grace;
    }

    @Override
    public Optional<String> nameOf(MemberId member) {
        return relay.flatMap(started -> started.nameOf(member));
    }

    @Override
    public void close() {
        relay.ifPresent(Relay::close);
    }
}
