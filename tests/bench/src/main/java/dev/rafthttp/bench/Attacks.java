package dev.rafthttp.bench;

import dev.rafthttp.bench.attack.Attack;
import dev.rafthttp.bench.attack.AttackerProcess;
import dev.rafthttp.bench.attack.Victim;
import dev.rafthttp.bench.link.SidecarLink;
import dev.rafthttp.bench.load.LossyLoad;
import dev.rafthttp.bench.load.LossyLoad.Outcome;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.bench.measure.Vitals;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures what attacks cost healthy members. Messages go from one sidecar to another, at a fixed rate and then at full
 * speed. In each round they first go without an attack, and then while somebody attacks the second sidecar, or a relay
 * between them. The speed of a machine changes within minutes, so both parts of a round are only a few seconds apart.
 *
 * <p>The attacker has no machine of its own. The CPU time that he and the attacked process take shows how much of the cost
 * is due to that. So does {@code --bystander}: what an attack on another process costs, it costs through the machine alone.
 */
@Command(
        name = "attacks",
        description = "healthy traffic between two sidecars beside one attack after the other; a Markdown table",
        mixinStandardHelpOptions = true)
final class Attacks implements Callable<Integer> {
    private static final int SIZE = 128;
    private static final int WINDOW = 2_048;
    private static final int ATTACK_WARM_UP_SECONDS = 5;
    private static final int SETTLE_SECONDS = 2;
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long GIVE_UP_NANOS = TimeUnit.SECONDS.toNanos(10);

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--attack",
            split = ",",
            description = "one or some of ${COMPLETION-CANDIDATES}, separated by commas (default all)")
    private List<Attack> attacks = List.of(Attack.values());

    @Option(names = "--relay", description = "attacks a relay between the sidecars, instead of the receiver's sidecar")
    private boolean hasRelay;

    @Option(
            names = "--bystander",
            description = "attacks another cluster on this machine, which has no traffic; a control")
    private boolean isBystanderAttacked;

    @Option(names = "--rate", description = "messages per second at the fixed rate (default ${DEFAULT-VALUE})")
    private int rate = 2_000;

    @Option(names = "--rounds", description = "of each attack (default ${DEFAULT-VALUE})")
    private int rounds = 3;

    @Option(names = "--seconds", description = "of each part, of which a round has four (default ${DEFAULT-VALUE})")
    private int seconds = 2;

    @Option(
            names = "--warm-up",
            description = "seconds before the first attack (default ${DEFAULT-VALUE}). Each attack also begins up to "
                    + ATTACK_WARM_UP_SECONDS + " s before it is measured")
    private int warmUpSeconds = 15;

    /**
     * The two parts of the traffic, and the share of one core that others took during the first.
     *
     * @param victimCpu of the process that is attacked, or will be
     * @param attackerCpu 0 without an attack
     */
    private record Traffic(Outcome paced, Outcome full, double victimCpu, double attackerCpu) {
        static final Traffic NONE = new Traffic(Outcome.none(), Outcome.none(), 0, 0);

        Traffic and(Traffic next) {
            return new Traffic(
                    paced.and(next.paced),
                    full.and(next.full),
                    victimCpu + next.victimCpu,
                    attackerCpu + next.attackerCpu);
        }

        long lost() {
            return paced.lost() + full.lost();
        }
    }

    @Override
    public Integer call() throws IOException {
        Arguments.atLeast(spec.commandLine(), "--rate", rate, 1);
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        Arguments.atLeast(spec.commandLine(), "--seconds", seconds, 1);
        Arguments.atLeast(spec.commandLine(), "--warm-up", warmUpSeconds, 0);
        PrintWriter out = spec.commandLine().getOut();
        LossyLoad load = new LossyLoad(rate, SIZE);
        try (SidecarLink link = SidecarLink.withAbsentMember(load::arrived, hasRelay);
                SidecarLink bystander =
                        isBystanderAttacked ? SidecarLink.withAbsentMember(none -> {}, hasRelay) : null;
                Vitals vitals =
                        new Vitals(Objects.requireNonNullElse(bystander, link).gateProcess())) {
            load.full(link, WINDOW, TimeUnit.SECONDS.toNanos(warmUpSeconds));
            load.paced(link, TimeUnit.SECONDS.toNanos(Math.min(warmUpSeconds, seconds)));
            out.println("| attack | messages/s at full speed | p99 at " + rate
                    + " messages/s | CPU of the attacked process | of the attacker | heap, MiB | most threads | lost |"
                    + " recovered after |");
            out.println("|---|---|---|---|---|---|---|---|---|");
            out.flush();
            SidecarLink attacked = Objects.requireNonNullElse(bystander, link);
            for (Attack attack : attacks) {
                out.println(row(attack, attacked, link, load, vitals));
                out.flush();
            }
        }
        return 0;
    }

    private String row(Attack attack, SidecarLink attacked, SidecarLink link, LossyLoad load, Vitals vitals)
            throws IOException {
        Victim victim = new Victim(attacked.peerUrl(), attacked.apiUrl());
        warmUp(attack, victim, link, load);
        settle(link, load);
        long heapBefore = vitals.liveBytes();
        Traffic before = Traffic.NONE;
        Traffic during = Traffic.NONE;
        int threadsBefore = 0;
        int threads = 0;
        for (int i = 0; i < rounds; i++) {
            settle(link, load);
            vitals.takeMostThreads();
            before = before.and(traffic(link, load, attacked, () -> 0));
            threadsBefore = Math.max(threadsBefore, vitals.takeMostThreads());
            try (AttackerProcess attacker = new AttackerProcess(Main.class, attack, victim)) {
                attacker.begin();
                during = during.and(traffic(link, load, attacked, attacker::cpuNanos));
                threads = Math.max(threads, vitals.takeMostThreads());
            }
        }
        String recovered = recovered(link, load, before.paced.p99Nanos());
        settle(link, load);
        long heap = vitals.liveBytes();
        return Lines.format(
                "| `%s`: %s | %.0f %% of %.0f | %.2f × %.0f µs | %.0f → %.0f %% | %.0f %% | %d → %d | %d → %d | %d | %s |",
                attack,
                attack.text(),
                100 * during.full.perSecond() / before.full.perSecond(),
                before.full.perSecond(),
                (double) during.paced.p99Nanos() / before.paced.p99Nanos(),
                before.paced.p99Nanos() / 1e3,
                100 * before.victimCpu / rounds,
                100 * during.victimCpu / rounds,
                100 * during.attackerCpu / rounds,
                heapBefore >> 20,
                heap >> 20,
                threadsBefore,
                threads,
                during.lost(),
                recovered);
    }

    /** Lets the JVM compile what only this attack makes it do. That takes a core for some seconds, once in the life of a process. */
    private void warmUp(Attack attack, Victim victim, SidecarLink link, LossyLoad load) throws IOException {
        try (AttackerProcess attacker = new AttackerProcess(Main.class, attack, victim)) {
            attacker.begin();
            load.full(link, WINDOW, TimeUnit.SECONDS.toNanos(Math.min(warmUpSeconds, ATTACK_WARM_UP_SECONDS)));
        }
    }

    /** Requests of the last attacker may still wait for their turn. They must not count as the time without an attack. */
    private void settle(SidecarLink link, LossyLoad load) {
        load.paced(link, TimeUnit.SECONDS.toNanos(Math.min(warmUpSeconds, SETTLE_SECONDS)));
    }

    private Traffic traffic(SidecarLink link, LossyLoad load, SidecarLink attacked, LongSupplier attackerNanos) {
        long nanos = TimeUnit.SECONDS.toNanos(seconds);
        long begin = System.nanoTime();
        long victimBefore = ProcessCpu.nanos(attacked.gateProcess());
        long attackerBefore = attackerNanos.getAsLong();
        Outcome paced = load.paced(link, nanos);
        double took = System.nanoTime() - begin;
        double victimCpu = (ProcessCpu.nanos(attacked.gateProcess()) - victimBefore) / took;
        double attackerCpu = (attackerNanos.getAsLong() - attackerBefore) / took;
        return new Traffic(paced, load.full(link, WINDOW, nanos), victimCpu, attackerCpu);
    }

    /** How long it takes until no message is lost, and 99 of 100 are at most twice as late as before. */
    private static String recovered(SidecarLink link, LossyLoad load, long p99Nanos) {
        long end = System.nanoTime();
        for (long now = end; now - end < GIVE_UP_NANOS; now = System.nanoTime()) {
            Outcome outcome = load.paced(link, LOOK_NANOS);
            if (outcome.lost() == 0 && outcome.p99Nanos() <= 2 * p99Nanos) {
                return Lines.format("%.1f s", (now - end) / 1e9);
            }
        }
        return "not within 10 s";
    }
}
