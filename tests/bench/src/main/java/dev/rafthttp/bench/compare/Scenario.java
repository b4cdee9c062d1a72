package dev.rafthttp.bench.compare;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A part of the comparison: a command with its arguments, and how long it takes. Its targets are in {@link Row}. */
public enum Scenario {
    THROUGHPUT_128(
            "throughput-128",
            "128 B, 1 entry, window 2,048",
            "throughput --size 128 --entries 1 --count 1000000 --window 2048",
            13,
            new ShortRun("throughput --size 128 --entries 1 --count 1500000 --window 2048 --warm-up 7", 8, 1)),
    THROUGHPUT_128X64(
            "throughput-128x64",
            "128 B, 64 entries per message, window 2,048",
            "throughput --size 128 --entries 64 --count 50000 --window 2048",
            13,
            new ShortRun("throughput --size 128 --entries 64 --count 80000 --window 2048 --warm-up 7", 8, 1)),
    THROUGHPUT_1M(
            "throughput-1m",
            "1 MiB, window 32",
            "throughput --size 1048576 --entries 1 --count 4000 --window 32",
            18,
            new ShortRun("throughput --size 1048576 --entries 1 --count 3000 --window 32 --warm-up 7", 8, 2)),
    RANDOM_4K(
            "random-4k",
            "random 4 KiB with zstd, window 2,048",
            "throughput --size 4096 --random --count 200000 --window 2048",
            13,
            new ShortRun("throughput --size 4096 --random --count 200000 --window 2048 --warm-up 7", 8, 1)),
    REPLAY(
            "replay",
            "captured stream with zstd, window 2,048",
            "replay --count 100000 --window 2048",
            13,
            new ShortRun("replay --count 100000 --window 2048 --warm-up 6", 7, 1)),
    REPLAY_100MBIT(
            "replay-100mbit",
            "captured stream with zstd over 100 Mbit/s",
            "replay --count 20000 --window 2048",
            16,
            new ShortRun("replay --count 20000 --window 2048 --warm-up 6", 8, 2)),
    // The JIT compiles for good what has been called 15,000 times, which at this rate takes 8 s, and for what is called
    // less than once a message longer.
    LATENCY("latency", "128 B at 2,000/s", "latency --size 128 --rate 2000 --count 10000 --warm-up 40", 57, null),
    PACED(
            "paced",
            "128 B at 2,000/s, all processes",
            "paced --size 128 --rate 2000 --seconds 30 --warm-up 10 --runs 1",
            44,
            new ShortRun("paced --size 128 --rate 2000 --seconds 6 --warm-up 10", 13, 6)),
    MIXED(
            "mixed",
            "heartbeats at 200/s beside 1 MiB MsgApp",
            "mixed --size 1048576 --rate 200 --count 8000 --window 32",
            28,
            new ShortRun("mixed --size 1048576 --rate 200 --count 5000 --window 32 --warm-up 7", 8, 3)),
    CODECS("codecs", "the codec alone, AppEntries", "codecs", 200, null),
    PEERS(
            "peers",
            "256 peers in one process",
            "peers --from 1 --to 256 --factor 256 --size 128",
            35,
            new ShortRun("peers --from 1 --to 256 --factor 256 --size 128 --warm-up 2", 10, 10)),
    SOAK("soak", "10 minutes at half the peak", "soak --minutes 10", 615, null);

    private final String label;
    private final String title;
    private final String command;
    private final int seconds;

    @SuppressWarnings("ImmutableEnumChecker") // A record of a string and two numbers.
    private final @Nullable ShortRun inShort;

    /**
     * @param seconds about how many seconds one process takes
     * @param inShort the arguments of a short run; null if a short run has no use
     */
    Scenario(String label, String title, String command, int seconds, @Nullable ShortRun inShort) {
        this.label = label;
        this.title = title;
        this.command = command;
        this.seconds = seconds;
        this.inShort = inShort;
    }

    String title() {
        return title;
    }

    /** Whether no other program takes part, so that the numbers are only compared with their limits. */
    boolean isOursAlone() {
        return switch (this) {
            case CODECS, PEERS, SOAK -> true;
            default -> false;
        };
    }

    /** Whether our transport compresses. An older build takes no part then, because it may lack the option. */
    boolean isCompressed() {
        return this == RANDOM_4K || isReplay();
    }

    /** Whether a captured stream is sent. */
    public boolean isReplay() {
        return this == REPLAY || this == REPLAY_100MBIT;
    }

    /** Whether each program runs on a {@link SlowLink}. */
    public boolean hasSlowLink() {
        return this == REPLAY_100MBIT;
    }

    /** Whether our builds are also measured with sidecars. */
    public boolean isForSidecars() {
        return this == PACED;
    }

    /** Whether another program takes part. */
    boolean takes(String peer) {
        if (peer.equals(Variant.NO_CHECKSUMS.toString())) {
            return this == THROUGHPUT_128 || this == THROUGHPUT_1M;
        }
        if (peer.equals(Variant.NO_COMPRESSION.toString())) {
            return isCompressed();
        }
        if (isCompressed()) {
            return this == REPLAY
                    || (this == REPLAY_100MBIT && GoPeer.find(peer).isPresent());
        }
        return !isOursAlone();
    }

    /**
     * The number of rounds. A scenario that repeats its measurement by itself has one round.
     *
     * @param asked the number for all other scenarios
     */
    public int rounds(int asked) {
        return switch (this) {
            case CODECS, SOAK -> 1;
            default -> asked;
        };
    }

    /** About how many seconds the scenario takes with all programs. */
    public int seconds(int programs, int rounds) {
        return seconds * rounds(rounds) * programs;
    }

    /**
     * The arguments of one process.
     *
     * @param quick for a run of seconds that measures nothing but whether everything works
     */
    public List<String> arguments(boolean quick) {
        return List.of((quick ? quickCommand() : command).split(" "));
    }

    /**
     * How to run the scenario so that each process is warmed up only once for all rounds. Empty if that is not
     * possible.
     */
    public Optional<ShortRun> inShort() {
        return Optional.ofNullable(inShort);
    }

    /**
     * The arguments of one process that is warmed up once for all rounds.
     *
     * @param quick as in {@link #arguments}
     */
    public List<String> shortArguments(boolean quick) {
        String whole = inShort().orElseThrow().command();
        return List.of((quick ? quickly(whole) : whole).split(" "));
    }

    private String quickCommand() {
        return switch (this) {
            case CODECS, SOAK -> command + " --quick";
            case PEERS -> quickly(command);
            default -> quickly(command).replaceAll(" --runs \\d+", "") + " --runs 1";
        };
    }

    private String quickly(String command) {
        String slow = command.replaceAll(" --warm-up \\d+", "");
        String quick = switch (this) {
            case PEERS -> slow.replace("256", "4") + " --count 500";
            case PACED -> slow.replaceAll("--seconds \\d+", "--seconds 1");
            default -> slow.replaceAll("--count \\d+", "--count 500");
        };
        return quick + " --warm-up 0";
    }

    /** The name that users write. */
    @Override
    public String toString() {
        return label;
    }

    /**
     * A command whose process makes one run per round.
     *
     * @param warmSeconds that one process takes until its first run, about
     * @param runSeconds that a run takes, about
     */
    public record ShortRun(String command, int warmSeconds, int runSeconds) {
        public int seconds(int programs, int rounds) {
            return programs * (warmSeconds + rounds * runSeconds);
        }
    }
}
