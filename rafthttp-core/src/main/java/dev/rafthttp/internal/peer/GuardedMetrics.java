package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Catches and logs everything that the user's metrics throw, with a limit for the log. This matters because metrics are
 * called while a lane is drained, and between the steps that close a stream. Any thread.
 *
 * <p>Each method has its own try block. A common method would need a lambda, which would be allocated for every
 * message.
 */
public final class GuardedMetrics implements TransportListener {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedMetrics.class);

    private final TransportListener metrics;

    /** There is one for all peers, because each message to an unknown member asks for that member's metrics again. */
    private final LogLimiter limiter;

    private GuardedMetrics(TransportListener metrics, Clock clock) {
        this.metrics = metrics;
        this.limiter = new LogLimiter(clock::nanoTime);
    }

    public static TransportListener of(TransportListener metrics, Clock clock) {
        return metrics instanceof GuardedMetrics ? metrics : new GuardedMetrics(metrics, clock);
    }

    @Override
    public PeerListener forPeer(MemberId id) {
        return guarded(id, metrics::forPeer);
    }

    @Override
    public PeerListener forUnknown(MemberId id) {
        return guarded(id, metrics::forUnknown);
    }

    private PeerListener guarded(MemberId id, Function<MemberId, PeerListener> counters) {
        try {
            return new OfPeer(id, counters.apply(id), limiter);
        } catch (RuntimeException | Error e) {
            long suppressed = limiter.acquire();
            if (suppressed >= 0) {
                LOG.error(
                        "the metrics gave no counters for peer {}; {} more since the last such line",
                        id,
                        suppressed,
                        e);
            }
            return PeerListener.NONE;
        }
    }

    @Override
    public void exchangeFailed() {
        try {
            metrics.exchangeFailed();
        } catch (RuntimeException | Error e) {
            long suppressed = limiter.acquire();
            if (suppressed >= 0) {
                LOG.error("the metrics failed to count an error; {} more since the last such line", suppressed, e);
            }
        }
    }

    private static final class OfPeer implements PeerListener {
        private final MemberId peer;
        private final PeerListener metrics;
        private final LogLimiter limiter;

        OfPeer(MemberId peer, PeerListener metrics, LogLimiter limiter) {
            this.peer = peer;
            this.metrics = metrics;
            this.limiter = limiter;
        }

        private void failed(Throwable failure) {
            long suppressed = limiter.acquire();
            if (suppressed >= 0) {
                LOG.error(
                        "the metrics of peer {} failed to count an event; {} more since the last such line",
                        peer,
                        suppressed,
                        failure);
            }
        }

        @Override
        public void started(Supplier<PeerStatus> status) {
            try {
                metrics.started(status);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void closed() {
            try {
                metrics.closed();
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void sent(Lane lane, MessageType type, int messages, long bytes) {
            try {
                metrics.sent(lane, type, messages, bytes);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void received(Lane lane, MessageType type, int messages, long bytes) {
            try {
                metrics.received(lane, type, messages, bytes);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void dropped(Lane lane, MessageType type, DropReason reason) {
            try {
                metrics.dropped(lane, type, reason);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void droppedReceived(Lane lane, MessageType type, DropReason reason) {
            try {
                metrics.droppedReceived(lane, type, reason);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void inDoubt(Lane lane, long messages) {
            try {
                metrics.inDoubt(lane, messages);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void processFailed(Lane lane, MessageType type) {
            try {
                metrics.processFailed(lane, type);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void attached(Lane lane) {
            try {
                metrics.attached(lane);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void detached(Lane lane) {
            try {
                metrics.detached(lane);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void failed(Lane lane) {
            try {
                metrics.failed(lane);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void corrupt(Lane lane) {
            try {
                metrics.corrupt(lane);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void active(boolean active) {
            try {
                metrics.active(active);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void impersonated() {
            try {
                metrics.impersonated();
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void unreachable() {
            try {
                metrics.unreachable();
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void snapshotSending() {
            try {
                metrics.snapshotSending();
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void snapshotSent(long bytes, long nanos) {
            try {
                metrics.snapshotSent(bytes, nanos);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void snapshotSendFailed(long bytes) {
            try {
                metrics.snapshotSendFailed(bytes);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void snapshotReceiving() {
            try {
                metrics.snapshotReceiving();
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void snapshotReceived(long bytes, long nanos) {
            try {
                metrics.snapshotReceived(bytes, nanos);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void snapshotReceiveFailed(long bytes) {
            try {
                metrics.snapshotReceiveFailed(bytes);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        @Override
        public void roundTrip(Lane lane, long nanos) {
            try {
                metrics.roundTrip(lane, nanos);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }
    }
}
