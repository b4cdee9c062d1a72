package dev.rafthttp.internal.health;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the events of one peer. Events that are part of an outage are summarized by {@link OutageLog}. Thread-safe. */
public final class PeerLog implements InternalListener {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLog.class);

    private final MemberId local;
    private final MemberId peer;
    private final PeerHealth health;
    private final OutageLog outage;
    private final RateLimitedLogger messages;
    private final RateLimitedLogger brokenStreams;

    public PeerLog(MemberId local, MemberId peer, PeerHealth health, OutageLog outage, Scheduler scheduler) {
        this.local = local;
        this.peer = peer;
        this.health = health;
        this.outage = outage;
        this.messages = new RateLimitedLogger(LOG, scheduler::nanoTime, 1);
        this.brokenStreams = new RateLimitedLogger(LOG, scheduler::nanoTime, 4);
    }

    @Override
    public void onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.StreamFailed stream && stream.direction() == Direction.OUTBOUND) {
            LOG.error(
                    "closing the {} after an unexpected error",
                    name(stream.type(), stream.direction()),
                    stream.cause());
        } else if (event instanceof PeerEvent.ProcessFailed failed && failed.lane() != Lane.PIPELINE) {
            // The failure of a posted message is logged with the response.
            String lane = failed.lane().label();
            // A real MsgHup never reaches Raft, so this is protobuf's substitute for an unknown type.
            Object type = failed.type() == MessageType.MsgHup ? "a message of an unknown type" : failed.type();
            messages.warn("Raft failed to process {} from peer {} ({} lane)", type, peer, lane, failed.cause());
        } else if (health.state() != PeerState.CLOSED) {
            onLinkEvent(event);
        }
    }

    private void onLinkEvent(PeerEvent event) {
        if (event instanceof PeerEvent.Dropped drop) {
            dropped(drop);
        } else if (event instanceof PeerEvent.StreamOpened stream) {
            LOG.debug("opened the {}", name(stream.type(), stream.direction()));
            if (stream.direction() == Direction.INBOUND) {
                outage.expectShutdown(false);
            }
        } else if (event instanceof PeerEvent.StreamClosed stream) {
            closed(stream);
        } else if (event instanceof PeerEvent.DialFailed dial && !dial.canceled()) {
            LOG.debug(
                    "cannot dial the {} stream: {}",
                    dial.type().label(),
                    dial.cause().getMessage());
        }
    }

    @Override
    public void onEvent(InternalEvent event) {
        if (event instanceof InternalEvent.PostFailed post && health.state() != PeerState.CLOSED) {
            LOG.debug("failed to send POST request to peer {}: {}", peer, Failures.brief(post.cause()));
        }
    }

    private void dropped(PeerEvent.Dropped drop) {
        switch (drop.reason()) {
            case CLOSED, NO_NODE -> {}
            case STREAM_LOST, UNREACHABLE -> outage.messageDropped();
            case TOO_LARGE, GROUPS_UNSUPPORTED, PROPOSALS_FULL, BACKLOG_FULL -> warnDropped(drop);
            default -> {
                if (drop.direction() == Direction.INBOUND) {
                    warnRejected(drop);
                } else if (health.state().isOutage()) {
                    outage.messageDropped();
                } else {
                    warnDropped(drop);
                }
            }
        }
    }

    private void warnDropped(PeerEvent.Dropped drop) {
        messages.forReason(drop.reason())
                .warn(
                        "dropped {} of {} bytes {} peer {} ({} lane): {}{}",
                        LogText.typeIn(drop.group(), drop.envelope().message()),
                        drop.envelope().message().getSerializedSize(),
                        preposition(drop.direction()),
                        peer,
                        drop.lane().label(),
                        drop.reason().label(),
                        drop.detail().isEmpty() ? "" : "; " + drop.detail());
    }

    /** Logs a message that failed validation, unless it was posted and is therefore logged with the response. */
    private void warnRejected(PeerEvent.Dropped drop) {
        if (drop.lane() != Lane.PIPELINE) {
            messages.forReason(drop.reason())
                    .warn(
                            "rejected {} from member {} to member {} (local member {}, {} stream from peer {}): {}",
                            LogText.typeIn(drop.group(), drop.envelope().message()),
                            Long.toHexString(drop.envelope().message().getFrom()),
                            Long.toHexString(drop.envelope().message().getTo()),
                            local,
                            drop.lane().label(),
                            peer,
                            drop.reason().label());
        }
    }

    private void closed(PeerEvent.StreamClosed stream) {
        Throwable cause = stream.cause();
        boolean isInbound = stream.direction() == Direction.INBOUND;
        String line = "closed the " + name(stream.type(), stream.direction()) + ": " + Failures.brief(cause);
        // Warn only about an error or invalid content. Other causes are routine, or part of an outage.
        if (isInbound && cause instanceof Error) {
            brokenStreams.warn("{}", line, cause);
        } else if (isInbound
                && !(cause instanceof PeerException)
                && cause instanceof RaftTransportException e
                && !e.isPermanent()) {
            brokenStreams.warn("{}", line);
        } else {
            LOG.debug("{}", line);
        }

        if (isInbound && stream.end() == StreamEnd.GRACEFUL) {
            outage.expectShutdown(true);
        }
    }

    private String name(StreamType type, Direction direction) {
        return type.label() + " stream " + preposition(direction) + " peer " + peer;
    }

    private static String preposition(Direction direction) {
        return direction == Direction.OUTBOUND ? "to" : "from";
    }
}
