package dev.rafthttp.testkit;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A link that delays, drops and queues IP packets, emulated by {@code tests/network/wan}. Requires Linux and root. */
public final class WanLink implements AutoCloseable {
    private static final Pattern AVERAGE_RTT = Pattern.compile(" = [\\d.]+/([\\d.]+)/");

    /** The next subnet in the RFC 2544 benchmark range. Starts at a random value to avoid clashes between builds. */
    private static final AtomicInteger NETWORKS = new AtomicInteger(new SecureRandom().nextInt(256));

    private final String network = "198.18." + NETWORKS.getAndIncrement() % 256;
    private final ChildProcess process;

    /** One of the two hosts that the link connects. */
    public enum End {
        NEAR,
        FAR
    }

    /**
     * The properties of a link. Loss, bandwidth and queue apply to each direction.
     *
     * @param mbit the bandwidth in Mbit/s
     * @param queueMillis the queueing delay above which packets are dropped
     */
    public record Profile(int rttMillis, double lossPercent, int mbit, int queueMillis) {
        /** Describes a link with the oversized queue of many routers. */
        public Profile(int rttMillis, double lossPercent, int mbit) {
            this(rttMillis, lossPercent, mbit, 2_000);
        }

        @Override
        public String toString() {
            return mbit + " Mbit/s, " + rttMillis + " ms round trip, " + lossPercent + " % loss";
        }
    }

    /**
     * Builds the emulator, and waits until the link is up.
     *
     * @param seed selects the packets that are lost
     * @param directory an absolute path for the emulator and its log
     */
    public WanLink(Profile profile, long seed, Path directory) throws IOException {
        Path program = directory.resolve("wan");
        Toolchains.go("tests/network/wan", "build", "-o", program, ".").check();
        process = Command.of(
                        program,
                        "-net=" + network,
                        "-mbit=" + profile.mbit,
                        "-rtt=" + profile.rttMillis + "ms",
                        "-loss=" + profile.lossPercent,
                        "-queue=" + profile.queueMillis + "ms",
                        "-seed=" + seed)
                .start(Files.createTempFile(directory, "wan-", ".log"));
        await().until(() -> !process.isAlive() || process.output().contains("ready"));
        if (!process.isAlive()) {
            throw new IllegalStateException("cannot create the link, which requires root: " + process.output());
        }
    }

    /** Returns the URL on which a server at {@code end} listens. */
    public URI listenUrl(End end, int port) {
        return URI.create("http://" + network + (end == End.NEAR ? ".1:" : ".2:") + port);
    }

    /** Returns the URL that reaches a server at {@code end} through the link. */
    public URI dialUrl(End end, int port) {
        return URI.create("http://" + dialHost(end) + ":" + port);
    }

    private String dialHost(End end) {
        return network + (end == End.NEAR ? ".129" : ".130");
    }

    /** Returns the average round-trip time of 10 pings, in milliseconds. */
    public double ping() {
        String output = Command.of("ping", "-q", "-c", 10, "-w", 30, "-i", "0.3", dialHost(End.FAR))
                .env("LC_ALL", "C")
                .run()
                .output();
        Matcher average = AVERAGE_RTT.matcher(output);
        if (!average.find()) {
            throw new IllegalStateException("ping measured no round-trip time: " + output);
        }
        return Double.parseDouble(average.group(1));
    }

    /** Resets both ends of every TCP connection that crosses the link. */
    public void resetConnections() {
        // ss lists the sockets that it closed, and exits with 0 even if the kernel does not let it close any.
        Command.Result result = Command.of("ss", "--kill", "--tcp", "--no-header", "dst", network + ".0/24")
                .run();
        if (result.stdout().isBlank()) {
            throw new IllegalStateException(
                    "ss --kill closed no connection; it requires CONFIG_INET_DIAG_DESTROY: " + result.stderr());
        }
    }

    /** Stops forwarding packets, so that each end appears to have died. */
    public void suspend() {
        process.suspend();
    }

    public void resume() {
        process.resume();
    }

    @Override
    public void close() {
        process.kill();
    }
}
