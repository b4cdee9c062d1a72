package dev.rafthttp.bench.link;

import dev.rafthttp.raftpb.Message;
import java.util.Locale;
import java.util.function.Consumer;

/** What carries the messages of a run. The line of the run begins with its name. */
public enum Carrier {
    /** This project's transport. */
    RAFTHTTP,
    /** grpc-java, with a bidirectional stream for each lane, on one HTTP/2 connection. */
    GRPC,
    /** A plain socket for each lane, with this project's codec. No transport over TCP can be much faster. */
    TCP,
    /**
     * Two {@code bin/rafthttp sidecar}, each in its own process. The costs of these processes are counted separately.
     */
    SIDECAR;

    /**
     * Opens both ends of a link.
     *
     * @param received given each message, on the thread that reads it
     */
    public Link open(Consumer<Message> received) {
        return switch (this) {
            case RAFTHTTP -> RafthttpLink.pair(received, builder -> {});
            case GRPC -> new GrpcLink(received);
            case TCP -> new TcpLink(received);
            case SIDECAR -> new SidecarLink(received);
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
