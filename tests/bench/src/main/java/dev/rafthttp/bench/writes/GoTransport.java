package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What is between the members of the store in {@code examples/go-raft}. */
enum GoTransport {
    /** A sidecar beside each, which is what the store is written for. */
    SIDECAR,
    /** The transport between etcd members, in the store's own process. */
    ETCD,
    /** A request for each message, from process to process. */
    POST;

    /** The store's module file with the other transports. */
    private static final Path OTHERS = Checkout.resolve("tests/bench/peers/go-raft/store.mod");

    /**
     * Builds the store. Go does that anew only if something has changed.
     */
    Path build() {
        Path program = Checkout.resolve("tests/bench")
                .resolve(this == SIDECAR ? "target/go-raft" : "target/go-raft-others")
                .toAbsolutePath();
        List<String> command = new ArrayList<>(List.of("go", "build", "-o", program.toString()));
        if (this != SIDECAR) {
            command.add("-modfile=" + OTHERS);
        }
        Command.of(command)
                .in(Checkout.resolve("examples/go-raft"))
                .timeout(Duration.ofMinutes(20))
                .check();
        return program;
    }
}
