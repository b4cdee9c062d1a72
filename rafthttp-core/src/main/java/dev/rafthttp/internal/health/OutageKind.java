package dev.rafthttp.internal.health;

import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.io.EOFException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/** Which part of an unreachable member has failed, as far as a peer can tell. The log and the status share its words. */
public enum OutageKind {
    /** The transport responds, but has no Raft node. */
    NODE,

    /** Nothing listens at the member's URL, or its proxy says so. */
    PROCESS,

    /** Nothing responds. A process that hangs looks the same. */
    NETWORK;

    static final String SILENCE_CAUSES = "because of the network, its host or a hung process";

    private static final int GATEWAY_TIMEOUT = 504;

    /** Returns what a failed dial shows, or empty if only its own text can explain it, as with a rejection. */
    public static Optional<OutageKind> ofDial(Throwable failure) {
        Optional<Rejection> response = Rejection.behind(failure);
        if (response.isPresent()) {
            return response.filter(Rejection::meansDown).map(OutageKind::of);
        }
        if (isCausedBy(failure, ConnectException.class)) {
            return Optional.of(PROCESS);
        }
        boolean hasReacted = Stream.of(SSLException.class, EOFException.class, ClosedChannelException.class)
                .anyMatch(type -> isCausedBy(failure, type));
        return Optional.of(NETWORK).filter(any -> !hasReacted && FailureReason.UNREACHABLE.matches(failure));
    }

    private static OutageKind of(Rejection down) {
        if (down.isFromMember() && down.reason() == RejectionReason.NO_NODE) {
            return NODE;
        }
        return down.status() == GATEWAY_TIMEOUT ? NETWORK : PROCESS;
    }

    private static boolean isCausedBy(Throwable failure, Class<?> type) {
        return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
                .anyMatch(type::isInstance);
    }

    /** Returns whether one dial proves this kind. A single timeout may be due to a member that is starting. */
    public boolean isConclusive() {
        return this != NETWORK;
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Completes the sentence "The member is unreachable: ".
     *
     * @param isSidecar whether the member is assumed to have a sidecar, because the local one has
     */
    public String describe(boolean isSidecar, boolean isPast) {
        String is = isPast ? " was " : " is ";
        String process = isSidecar ? "its sidecar" : "its process";
        return switch (this) {
            case NODE -> "its node" + is + "down while " + process + is + "running";
            case PROCESS -> process + is + "down";
            case NETWORK -> "it" + is + "silent, " + SILENCE_CAUSES;
        };
    }
}
