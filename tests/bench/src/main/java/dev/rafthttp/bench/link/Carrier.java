package dev.rafthttp.bench.link;

import dev.rafthttp.raftpb.Message;
import java.util.Locale;
import java.util.function.Consumer;

/** The transport under test. Its name prefixes each result line. */
public enum Carrier {
    /** The rafthttp library, in process. */
    RAFTHTTP,
    /** grpc-java with one bidirectional stream per lane on a single HTTP/2 connection. */
    GRPC,
    /** Two {@code bin/rafthttp sidecar} processes, whose resource use is reported separately. */
    SIDECAR;

    /**
     * Opens both ends of a link.
     *
     * @param received receives each message on the reader thread
     * @param hasTls whether to use mutual TLS
     */
    public Link open(Consumer<Message> received, boolean hasTls) {
        return switch (this) {
            case RAFTHTTP -> RafthttpLink.pair(received, hasTls, 0, builder -> {});
            case GRPC -> new GrpcLink(received, hasTls);
            case SIDECAR -> new SidecarLink(received, hasTls);
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
