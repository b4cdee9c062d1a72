package dev.rafthttp.bench.writes;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;

/**
 * A slow link with packet loss, emulated by {@code tests/network/wan}. The first member is at one end, and the others
 * share the other end. Requires root.
 */
final class WanLink implements AutoCloseable {
    private static final int MBIT = 10;
    private static final int RTT_MILLIS = 40;
    private static final double LOSS_PERCENT = 0.1;

    static final String TITLE = MBIT + " Mbit/s, " + RTT_MILLIS + " ms round trip, " + LOSS_PERCENT + " % loss";

    /** A subnet of the RFC 2544 benchmark range that the network tests do not use. */
    private static final String NETWORK = "198.19.0";

    private final ChildProcess process;

    /** @param seed selects the packets that are lost */
    WanLink(long seed) {
        Path program = Checkout.resolve("tests/bench/target/wan");
        Toolchains.go("tests/network/wan", "build", "-o", program, ".").check();
        process = Command.of(
                        program,
                        "-net=" + NETWORK,
                        "-mbit=" + MBIT,
                        "-rtt=" + RTT_MILLIS + "ms",
                        "-loss=" + LOSS_PERCENT,
                        "-queue=100ms",
                        "-seed=" + seed)
                .start(program.resolveSibling("wan.log"));
        await().until(() -> !process.isAlive() || process.output().contains("ready"));
        if (!process.isAlive()) {
            throw new IllegalStateException("cannot create the link, which requires root: " + process.output());
        }
    }

    /** Returns the address on which the member with the given index listens. */
    String listenHost(int member) {
        return NETWORK + (member == 0 ? ".1" : ".2");
    }

    /** Returns the address that reaches the member with the given index through the link. */
    String peerHost(int member) {
        return NETWORK + (member == 0 ? ".129" : ".130");
    }

    /** Resets both ends of every TCP connection that crosses the link. */
    void resetConnections() {
        // ss lists the sockets that it closed, and exits with 0 even if the kernel does not let it close any.
        Command.Result result = Command.of("ss", "--kill", "--tcp", "--no-header", "dst", NETWORK + ".0/24")
                .run();
        if (result.stdout().isBlank()) {
            throw new IllegalStateException(
                    "ss --kill closed no connection; it requires CONFIG_INET_DIAG_DESTROY: " + result.stderr());
        }
    }

    @Override
    public void close() {
        process.kill();
    }
}
