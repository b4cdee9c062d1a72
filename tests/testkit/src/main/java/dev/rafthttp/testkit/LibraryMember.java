package dev.rafthttp.testkit;

import java.io.Closeable;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One member of a cluster on a Java Raft library, as the benchmarks drive it. It is declared here, because some
 * libraries run on a class path of their own. An implementation is thread-safe, and has a public constructor that
 * accepts a {@link Setup} and starts the member. Groups are numbered from 0.
 */
public interface LibraryMember extends Closeable {
    String HOST = "127.0.0.1";

    /**
     * Where a member runs.
     *
     * @param directory the member's own, which exists
     * @param isFirstStart whether that directory is new
     * @param index the member's position in {@code ports}
     * @param ports the ports at which the members reach each other
     * @param listenPort differs from the member's own entry in {@code ports} if there is a proxy
     */
    record Setup(Path directory, boolean isFirstStart, int index, List<Integer> ports, int listenPort, int groups) {}

    static LibraryMember start(String className, Setup setup) throws ReflectiveOperationException {
        return Class.forName(className)
                .asSubclass(LibraryMember.class)
                .getConstructor(Setup.class)
                .newInstance(setup);
    }

    /** Returns the group's term if this member leads it, and otherwise 0. */
    long leaderTerm(int group);

    boolean knowsLeader(int group);

    /** Returns a future that completes when this member has applied the value. */
    CompletableFuture<?> write(int group, byte[] value);

    /** Performs a linearizable read. */
    default CompletableFuture<?> read(int group) {
        throw new UnsupportedOperationException(getClass().getSimpleName() + " has no reads");
    }

    /** Transfers the leadership of every group that this member leads, to prepare a planned restart. */
    default CompletableFuture<?> transferLeadership() {
        throw new UnsupportedOperationException(getClass().getSimpleName() + " has no leadership transfer");
    }
}
