package dev.rafthttp.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Seed;
import java.net.URI;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A WAN link emulated by {@code tests/network/wan}, with one pair of members per dialect. */
final class Wan implements AutoCloseable {
    private static final Pattern AVERAGE = Pattern.compile(" = [\\d.]+/([\\d.]+)/");

    /** The next subnet in the RFC 2544 benchmark range. Starts at a random value to avoid clashes between builds. */
    private static final AtomicInteger NETWORKS = new AtomicInteger(new SecureRandom().nextInt(256));

    /** @param mbit the bandwidth in each direction, in Mbit/s; packets queue for up to 2 s */
    record Link(int rttMillis, int lossPercent, int mbit) {}

    final Link link;
    final Pair push;
    final Pair etcd;

    private final String network = "198.18." + NETWORKS.getAndIncrement() % 256;
    private final ChildProcess process;
    private final URI pushPort = FreeUrls.next();
    private final URI etcdPort = FreeUrls.next();

    Wan(Path program, Link link, Path directory) {
        this.link = link;
        long seed = Seed.or(38);
        process = Command.of(
                        program,
                        "-net",
                        network,
                        "-rtt",
                        link.rttMillis + "ms",
                        "-loss",
                        link.lossPercent,
                        "-mbit",
                        link.mbit,
                        "-seed",
                        seed)
                .start(directory.resolve(network + ".log"));
        await().untilAsserted(() -> assertThat(process.output()).contains("ready"));
        push = new Pair(Dialect.PUSH, url(1, pushPort), url(2, pushPort), directory);
        etcd = new Pair(Dialect.ETCD, url(1, etcdPort), url(2, etcdPort), directory);
        System.out.println(link + ": push " + push + ", etcd " + etcd + ", " + Seed.howToRepeat(seed));
    }

    private URI url(int host, URI port) {
        return URI.create("http://" + network + "." + host + ":" + port.getPort());
    }

    void connect() {
        push.connect(url(129, pushPort), url(130, pushPort));
        etcd.connect(url(129, etcdPort), url(130, etcdPort));
    }

    List<Pair> pairs() {
        return List.of(push, etcd);
    }

    /** Returns the average round-trip time of 10 pings, in milliseconds. */
    double ping() {
        String output = Command.of("ping", "-q", "-c", 10, "-w", 30, "-i", "0.3", network + ".130")
                .env("LC_ALL", "C")
                .run()
                .output();
        Matcher average = AVERAGE.matcher(output);
        assertThat(average.find()).as(output).isTrue();
        return Double.parseDouble(average.group(1));
    }

    /** Simulates a dead host by no longer forwarding packets. Returns the {@link System#nanoTime} of the failure. */
    long stop() {
        long before = System.nanoTime();
        process.suspend();
        return before;
    }

    @Override
    public void close() {
        process.resume();
        push.close();
        etcd.close();
        process.close();
    }

    @Override
    public String toString() {
        return link.toString();
    }
}
