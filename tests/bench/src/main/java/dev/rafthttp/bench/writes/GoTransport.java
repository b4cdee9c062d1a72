package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Path;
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

    /** The store's module file with the other transports, as {@code examples/go-raft} sees it. */
    private static final String OTHERS = "../../tests/bench/peers/go-raft/store.mod";

    /**
     * Builds the store. Go does that anew only if something has changed.
     *
     * @throws IOException if that fails; Go has said why on standard error
     */
    Path build() throws IOException, InterruptedException {
        Path program = Checkout.resolve("tests/bench")
                .resolve(this == SIDECAR ? "target/go-raft" : "target/go-raft-others")
                .toAbsolutePath();
        List<String> command = new ArrayList<>(List.of("go", "build", "-o", program.toString()));
        if (this != SIDECAR) {
            command.add("-modfile=" + OTHERS);
        }
        int status = new ProcessBuilder(command)
                .directory(Checkout.resolve("examples/go-raft").toFile())
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
        if (status != 0) {
            throw new IOException(String.join(" ", command) + " ended with status " + status);
        }
        return program;
    }
}
