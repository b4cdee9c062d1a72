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

/** Simulates the member behind a relay. Receives complete messages by dialing the relay's streams. */
final class RelayedRaft implements Raft {
    private static final Duration START = Duration.ofMinutes(1);

    private final Consumer<Taken> taken;
    private final List<Tail> tails = new ArrayList<>();

    /**
     * @param port the port of the relay's member proxy for the peer
     * @param request builds the member's request for a stream from the peer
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

    /** Records a message. Link heartbeats are ignored because they never reach Raft. */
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
