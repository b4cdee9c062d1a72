package dev.rafthttp.bench.failover;

import dev.rafthttp.testkit.LibraryMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs one member, and writes to the groups that it leads. It prints {@code committed GROUP TERM} after its first write
 * in each term. Each byte on standard input is an {@link Instruction}.
 */
public final class MemberProcess {
    static final String COMMITTED = "committed";
    static final String STATUS = "status";
    static final String DISRUPTION = "disruption";

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** With up to 500 writes per second in all groups, the followers' logs often differ when their leader fails. */
    private static final long WRITE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final byte[] VALUE = new byte[128];

    /** What the process is asked to do. The ordinal is the byte on standard input. */
    enum Instruction {
        /** Prints {@code status LED LEADERLESS} with these numbers of groups. */
        PRINT_STATUS,
        /** Starts a {@link RequestStream} to this member. */
        START_REQUESTS,
        END_WARM_UP,
        /** Finishes that stream, and prints {@code disruption PAUSE_NANOS FAILED}. */
        FINISH_REQUESTS,
        /** Transfers the leadership, closes the member, and exits. */
        SHUT_DOWN
    }

    private MemberProcess() {}

    /**
     * Runs the member until it is shut down, or standard input is closed.
     *
     * @param args the member's class name, and then the components of its {@link LibraryMember.Setup}, ports last
     */
    public static void main(String[] args) {
        try {
            List<Integer> ports = Stream.of(args).skip(6).map(Integer::valueOf).toList();
            int groups = Integer.parseInt(args[5]);
            var setup = new LibraryMember.Setup(
                    Path.of(args[1]),
                    Boolean.parseBoolean(args[2]),
                    Integer.parseInt(args[3]),
                    ports,
                    Integer.parseInt(args[4]),
                    groups);
            run(LibraryMember.start(args[0], setup), groups);
        } catch (IOException | ReflectiveOperationException | RuntimeException e) {
            e.printStackTrace();
            System.exit(1);
        }
        // Exit explicitly because the library's threads are running.
        System.exit(0);
    }

    private static void run(LibraryMember member, int groups) throws IOException {
        List<GroupWriter> writers = IntStream.range(0, groups)
                .mapToObj(group -> new GroupWriter(member, group, groups * WRITE_INTERVAL_NANOS))
                .toList();
        new Thread(() -> {
                    while (true) {
                        writers.forEach(GroupWriter::poll);
                        LockSupport.parkNanos(POLL_NANOS);
                    }
                })
                .start();
        RequestStream requests = null;
        for (int next = System.in.read(); next >= 0; next = System.in.read()) {
            switch (Instruction.values()[next]) {
                case PRINT_STATUS -> printStatus(member, groups);
                case START_REQUESTS -> requests = new RequestStream(groups, group -> tryWrite(member, group));
                case END_WARM_UP -> Objects.requireNonNull(requests).endWarmUp();
                case FINISH_REQUESTS -> finish(Objects.requireNonNull(requests));
                case SHUT_DOWN -> {
                    member.transferLeadership().join();
                    member.close();
                    return;
                }
            }
        }
    }

    private static void printStatus(LibraryMember member, int groups) {
        long led = IntStream.range(0, groups)
                .filter(group -> member.leaderTerm(group) > 0)
                .count();
        long leaderless = IntStream.range(0, groups)
                .filter(group -> !member.knowsLeader(group))
                .count();
        System.out.println(STATUS + " " + led + " " + leaderless);
    }

    private static CompletableFuture<Boolean> tryWrite(LibraryMember member, int group) {
        return member.write(group, VALUE).handle((result, failure) -> failure == null);
    }

    private static void finish(RequestStream requests) {
        try (requests) {
            Disruption disruption = requests.finish();
            System.out.println(DISRUPTION + " " + disruption.pause().toNanos() + " " + disruption.failed());
        }
    }

    /** Keeps at most one write of the current term in flight. Only one thread polls. */
    private static final class GroupWriter {
        private final LibraryMember member;
        private final int group;
        private final long intervalNanos;
        private volatile long committedTerm;
        private CompletableFuture<?> write = CompletableFuture.completedFuture(null);
        private long writeTerm;
        private long writeNanos;

        GroupWriter(LibraryMember member, int group, long intervalNanos) {
            this.member = member;
            this.group = group;
            this.intervalNanos = intervalNanos;
        }

        void poll() {
            long term = member.leaderTerm(group);
            if (term > 0 && (term != writeTerm || isNextDue())) {
                writeTerm = term;
                writeNanos = System.nanoTime();
                write = member.write(group, VALUE).thenRun(() -> onCommitted(term));
            }
        }

        private boolean isNextDue() {
            return write.isDone() && (committedTerm != writeTerm || System.nanoTime() - writeNanos >= intervalNanos);
        }

        private void onCommitted(long term) {
            if (term > committedTerm) {
                committedTerm = term;
                System.out.println(COMMITTED + " " + group + " " + term);
            }
        }
    }
}
