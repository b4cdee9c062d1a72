package dev.rafthttp.internal.simulation;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Forwards non-streaming requests to a member. While faults are enabled, it also delays and duplicates requests and
 * returns gateway errors. The receiving side mirrors the server module's {@code ReplayGuard}.
 */
final class ReplayingProxy {
    /**
     * The maximum delay of a request. It is long enough that a delayed request often arrives after its stream, peer or
     * process has been replaced.
     */
    private static final long MAX_DELAY = 2 * World.SECONDS;

    private final World world;
    private final Checker checker;
    private final Function<MemberId, Member> members;

    /**
     * One request. A response is modeled as a task that runs on the sender.
     *
     * @param id null if the request is not numbered
     * @param addressee the only incarnation allowed to accept the request, or null for any
     * @param handler handles the request on a member and supplies the response
     * @param inDoubt handles an error response that leaves the outcome unknown
     */
    record Exchange(
            MemberId sender,
            @Nullable RequestId id,
            @Nullable Incarnation addressee,
            BiConsumer<Member, Consumer<Runnable>> handler,
            Consumer<RaftTransportException> inDoubt) {}

    ReplayingProxy(World world, Checker checker, Function<MemberId, Member> members) {
        this.world = world;
        this.checker = checker;
        this.members = members;
    }

    /** Forwards a request to a member and returns at most one response. */
    void pass(Exchange exchange, Member server, boolean hasFaults, Consumer<Runnable> respond) {
        if (!hasFaults || !world.chance(8)) {
            serve(exchange, server, respond);
            return;
        }
        switch (world.random.nextInt(4)) {
            case 0 -> {
                serve(exchange, server, respond);
                serveLater(exchange, server);
            }
            case 1 -> {
                serve(exchange, server, lost -> {});
                serve(exchange, server, respond);
            }
            case 2 -> {
                serve(exchange, server, lost -> {});
                respond.accept(error(exchange, 504, Map.of(), "Gateway Timeout"));
            }
            default -> {
                respond.accept(error(exchange, 504, Map.of(), "Gateway Timeout"));
                serveLater(exchange, server);
            }
        }
    }

    private void serveLater(Exchange exchange, Member first) {
        world.after(world.random.nextLong(world.chance(2) ? 20 * World.MILLIS : MAX_DELAY), () -> {
            // Forward the request to a restarted process only if the request names an incarnation. Without one, the
            // new process cannot detect that the request is a duplicate.
            Member server = exchange.addressee == null ? first : members.apply(first.id);
            server.host.execute(() -> {
                if (server.isRunning()) {
                    serve(exchange, server, lost -> {});
                }
            });
        });
    }

    private void serve(Exchange exchange, Member server, Consumer<Runnable> respond) {
        Runnable unknown = error(
                exchange,
                RejectionReason.OUTCOME_UNKNOWN.status(),
                Map.of(Protocol.CLUSTER_ID, List.of("1")),
                RejectionReason.OUTCOME_UNKNOWN.text());
        if (exchange.addressee != null && !exchange.addressee.equals(server.node.incarnation())) {
            checker.saw("request for a previous process");
            respond.accept(unknown);
            return;
        }
        if (exchange.id != null && !server.history.add(exchange.sender, exchange.id)) {
            checker.saw("repeated request");
            respond.accept(unknown);
        } else {
            exchange.handler.accept(server, respond);
        }
    }

    private static Runnable error(Exchange exchange, int status, Map<String, List<String>> headers, String body) {
        return () -> exchange.inDoubt.accept(new PeerException(
                FailureReason.REJECTED,
                body,
                new RejectedException(Rejection.parse(new ClusterId(1), status, headers, body))));
    }
}
