package dev.rafthttp.bench.compare;

import java.util.List;
import java.util.Optional;

/** The benchmark commands that make up the comparison. */
public enum Scenario {
    THROUGHPUT_128(
            "throughput-128",
            "128 B entries, 1 per message, 2,048 messages in flight",
            "throughput --size 128 --entries 1 --count 1500000 --window 2048 --warm-up 7"),
    THROUGHPUT_128X64(
            "throughput-128x64",
            "128 B entries, 64 per message, 2,048 messages in flight",
            "throughput --size 128 --entries 64 --count 80000 --window 2048 --warm-up 7"),
    THROUGHPUT_1M(
            "throughput-1m",
            "1 MiB entries, 32 messages in flight",
            "throughput --size 1048576 --entries 1 --count 3000 --window 32 --warm-up 7"),
    RANDOM_4K(
            "random-4k",
            "random 4 KiB entries with zstd, 2,048 messages in flight",
            "throughput --size 4096 --random --count 200000 --window 2048 --warm-up 7"),
    REPLAY(
            "replay",
            "captured stream with zstd, 2,048 messages in flight",
            "replay --count 100000 --window 2048 --warm-up 6"),
    REPLAY_100MBIT(
            "replay-100mbit",
            "captured stream with zstd over a 100 Mbit/s link",
            "replay --count 20000 --window 2048 --warm-up 6"),
    PACED("paced", "128 B entries at 2,000 messages/s", "paced --size 128 --rate 2000 --seconds 6 --warm-up 10"),
    MIXED(
            "mixed",
            "200 heartbeats/s with concurrent 1 MiB MsgApp traffic",
            "mixed --size 1048576 --rate 200 --count 5000 --window 32 --warm-up 7"),
    PEERS("peers", "256 peers in one process", "peers --from 1 --to 256 --factor 256 --size 128 --warm-up 2");

    private final String label;
    private final String title;
    private final String command;

    Scenario(String label, String title, String command) {
        this.label = label;
        this.title = title;
        this.command = command;
    }

    String title() {
        return title;
    }

    /** Returns whether this scenario applies only to rafthttp. */
    boolean isRafthttpOnly() {
        return this == PEERS;
    }

    /** Returns whether rafthttp uses compression. */
    boolean isCompressed() {
        return this == RANDOM_4K || isReplay();
    }

    /** Returns whether the scenario replays a captured stream. */
    public boolean isReplay() {
        return this == REPLAY || this == REPLAY_100MBIT;
    }

    /** Returns whether the programs run on a {@link SlowLink}. */
    public boolean hasSlowLink() {
        return this == REPLAY_100MBIT;
    }

    /** Returns whether rafthttp is also measured with sidecars. */
    public boolean isForSidecars() {
        return this == PACED;
    }

    /** Returns whether the given alternative transport takes part in this scenario. */
    boolean includes(String peer) {
        Optional<Variant> variant = Variant.find(peer);
        if (variant.isPresent()) {
            return variant.get().takesPartIn(this);
        }
        if (isCompressed()) {
            return this == REPLAY
                    || (this == REPLAY_100MBIT && GoPeer.find(peer).isPresent());
        }
        return !isRafthttpOnly();
    }

    /**
     * Returns the command-line arguments.
     *
     * @param quick whether to shorten the run to a smoke test
     */
    public List<String> arguments(boolean quick) {
        return List.of((quick ? quickCommand() : command).split(" "));
    }

    private String quickCommand() {
        String slow = command.replaceAll(" --warm-up \\d+", "");
        String quick = switch (this) {
            case PEERS -> slow.replace("256", "4") + " --count 500";
            case PACED -> slow.replaceAll("--seconds \\d+", "--seconds 1");
            default -> slow.replaceAll("--count \\d+", "--count 500");
        };
        return quick + " --warm-up 0";
    }

    /** Returns the command-line name. */
    @Override
    public String toString() {
        return label;
    }
}
