package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.FrameReader;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** The member behind a relay, simulated by the suite: it sees whole messages, in the streams for which it asks the relay. */
final class RelayedRaft implements Raft {
    private static final Duration START = Duration.ofMinutes(1);

    private final Consumer<Taken> taken;
    private final List<Tail> tails = new ArrayList<>();

    /**
     * @param port of the relay's member proxy for the peer
     * @param request asks, as the member, for one of the peer's streams
     */
    RelayedRaft(int port, Function<StreamKind, Request> request, Ids ids, Consumer<Taken> taken)
            throws IOException, InterruptedException {
        this.taken = taken;
        for (StreamKind kind : StreamKind.values()) {
            Tail tail = new Tail(
                    port,
                    request.apply(kind),
                    body -> new FrameReader(body, kind, ids.peer(), ids.member()),
                    this::take);
            tails.add(tail);
        }
        for (Tail tail : tails) {
            tail.awaitAttached(START);
        }
    }

    /** Link heartbeats belong to the connection with the relay, and not to Raft. */
    private void take(byte[] message) {
        if (message.length > 0) {
            taken.accept(Taken.message(message));
        }
    }

    @Override
    public boolean showsMessages() {
        return true;
    }

    @Override
    public boolean canRemove() {
        return false;
    }

    @Override
    public void removeOther(long term) {
        throw new UnsupportedOperationException(
                "a relay learns of removals from the members, which the suite simulates");
    }

    @Override
    public void close() throws IOException {
        for (Tail tail : tails) {
            tail.close();
        }
    }
}
