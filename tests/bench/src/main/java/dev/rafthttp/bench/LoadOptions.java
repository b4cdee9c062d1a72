package dev.rafthttp.bench;

import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.link.Link;
import dev.rafthttp.raftpb.Message;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options shared by the two-member benchmarks. */
final class LoadOptions {
    /** Each entry must be large enough to hold a timestamp. */
    private static final int MIN_ENTRY_BYTES = Long.BYTES;

    @Mixin
    private LinkOptions link = new LinkOptions();

    @Option(names = "--size", description = "entry payload size in bytes, at least 8 (default ${DEFAULT-VALUE})")
    private int size = 128;

    @Option(names = "--warm-up", description = "warm-up time in seconds (default ${DEFAULT-VALUE})")
    private int warmUpSeconds = 8;

    @Mixin
    private Runs runs = new Runs(3);

    void check(CommandLine command) {
        Arguments.atLeast(command, "--size", size, MIN_ENTRY_BYTES);
        Arguments.atLeast(command, "--warm-up", warmUpSeconds, 0);
        link.check(command);
        runs.check(command);
    }

    Carrier carrier() {
        return link.carrier();
    }

    Link open(Consumer<Message> received) {
        return link.open(received);
    }

    int size() {
        return size;
    }

    int warmUpSeconds() {
        return warmUpSeconds;
    }

    Runs runs() {
        return runs;
    }
}
