package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.InboundLane;
import dev.rafthttp.internal.peer.send.StreamWriter;

/**
 * The periodic timer of a peer. It drives the link heartbeats, acknowledgements and timeouts of the peer's streams. It
 * also measures how long all streams have been silent, which reveals a dead peer well before they time out.
 *
 * <p>The peer's mailbox owns the state, except where noted.
 */
final class Watchdog {
    /**
     * Maximum number of consecutive late ticks for which timeouts are suspended. Without this limit, a slow machine
     * would never close a dead stream.
     */
    private static final int MAX_LATE_TICKS = 10;

    private static final long NO_STREAM = Long.MAX_VALUE;

    private final PeerEnvironment environment;
    private final Peer peer;
    private final PeerStreams streams;
    private final Mailbox mailbox;
    private final long periodNanos;
    private final long readTimeoutNanos;

    private Cancellable timer = Cancellable.NONE;

    // Owned by the timer thread.
    private long lastTickNanos;
    private int lateTicks;

    Watchdog(PeerEnvironment environment, Peer peer, Mailbox mailbox) {
        this.environment = environment;
        this.peer = peer;
        this.streams = peer.streams();
        this.mailbox = mailbox;
        this.periodNanos = environment.config().timers().tickPeriod().toNanos();
        this.readTimeoutNanos = environment.config().timers().readTimeout().toNanos();
    }

    void start() {
        mailbox.assertCurrent();
        if (!peer.isClosed()) {
            lastTickNanos = environment.scheduler().nanoTime();
            timer = environment.scheduler().repeat(this::tick, periodNanos, periodNanos);
        }
    }

    void stop() {
        mailbox.assertCurrent();
        timer.cancel();
    }

    private void tick() {
        long now = environment.scheduler().nanoTime();
        // A late tick means that this process was paused. Data from the peer may still be waiting in the socket buffer,
        // so do not apply timeouts yet.
        lateTicks = now - lastTickNanos > 2 * periodNanos ? lateTicks + 1 : 0;
        lastTickNanos = now;
        boolean mayTimeOut = lateTicks == 0 || lateTicks > MAX_LATE_TICKS;
        InboundLane msgApp = streams.inbound(StreamType.MSGAPP);
        InboundLane message = streams.inbound(StreamType.MESSAGE);
        long inboundSilence = Math.min(msgApp.silenceNanos(now), message.silenceNanos(now));
        boolean isPeerSending = inboundSilence < readTimeoutNanos;

        streams.writer(StreamType.MESSAGE).tick(now, mayTimeOut, isPeerSending);
        mailbox.execute(() -> {
            long silence = peer.dialect() == Dialect.PUSH ? ackSilenceNanos(now) : inboundSilence;
            if (silence != NO_STREAM) {
                peer.health().checkSilence(silence, mayTimeOut);
            }
            // After a pause of this process, the silence starts anew.
            peer.health().checkDown(now, mayTimeOut ? Math.min(silence, inboundSilence) : 0);
            msgApp.tick(now, mayTimeOut);
            message.tick(now, mayTimeOut);
        });
        // Tick the msgapp lane last, because its tick may write entries on this thread and would delay the other lanes.
        streams.writer(StreamType.MSGAPP).tick(now, mayTimeOut, isPeerSending);
    }

    private long ackSilenceNanos(long now) {
        StreamWriter msgApp = streams.writer(StreamType.MSGAPP);
        long message = streams.writer(StreamType.MESSAGE).silenceNanos(now);
        return message == NO_STREAM ? msgApp.unusualSilenceNanos(now) : Math.min(message, msgApp.silenceNanos(now));
    }
}
