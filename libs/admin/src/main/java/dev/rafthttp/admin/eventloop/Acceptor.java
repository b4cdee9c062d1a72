package dev.rafthttp.admin.eventloop;

import dev.rafthttp.internal.util.RateLimitedLogger;
import java.io.IOException;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.Objects;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Accepts connections from a listening socket that is registered with a selector. Only one connection is accepted per
 * select, so that a flood of new connections does not delay the existing ones.
 */
final class Acceptor implements ManagedSelector.Selectable, ManagedSelector.SelectorUpdate {
    /**
     * How long to pause after a failed accept. Without a pause, the selector would report the same pending connection
     * again immediately, causing a busy loop. Netty uses the same value.
     */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final RateLimitedLogger log = new RateLimitedLogger(Acceptor.class);
    private final ServerSocketChannel channel;
    private final Scheduler scheduler;
    private final Action action;
    private volatile @Nullable SelectionKey key;

    /** Accepts one pending connection, if there is one. */
    @FunctionalInterface
    interface Action {
        void accept() throws IOException;
    }

    Acceptor(ServerSocketChannel channel, Scheduler scheduler, Action action) {
        this.channel = channel;
        this.scheduler = scheduler;
        this.action = action;
    }

    @Override
    public void update(Selector selector) {
        try {
            key = channel.register(selector, SelectionKey.OP_ACCEPT, this);
        } catch (ClosedChannelException ignored) {
            // The connector was unbound during startup.
        }
    }

    @Override
    public @Nullable Runnable onSelected() {
        try {
            action.accept();
        } catch (IOException e) {
            if (channel.isOpen()) {
                setInterest(0);
                scheduler.schedule(() -> setInterest(SelectionKey.OP_ACCEPT), PAUSE);
                log.warn("cannot accept a connection: {}; retrying in {} s", e.getMessage(), PAUSE.toSeconds());
            }
        }
        return null;
    }

    private void setInterest(int operations) {
        try {
            Objects.requireNonNull(key).interestOps(operations).selector().wakeup();
        } catch (CancelledKeyException ignored) {
            // Ignore the exception, which means that the listening socket has already been closed.
        }
    }

    @Override
    public void updateKey() {
        // Nothing to do, because setInterest() updates the key directly.
    }

    @Override
    public void replaceKey(SelectionKey replacement) {
        key = replacement;
    }
}
