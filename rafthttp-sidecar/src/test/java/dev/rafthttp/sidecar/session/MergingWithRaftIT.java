package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Seed;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Shows with real Raft nodes that merging is no worse than losing messages; see {@link MergingHistory}.
 *
 * <p>These tests fail if {@link Merger} ignores the term, or the index of a MsgApp or a MsgAppResp, or if a
 * merged MsgApp gets another index, log term or commit index. The other conditions are precautions, which {@link
 * MergerTest} checks:
 *
 * <ul>
 *   <li>Within a term, a leader has one log term for each index.
 *   <li>A rejection's hint also distinguishes it from a success, and replacing it with another rejection is only a
 *       loss.
 *   <li>A follower's commit index falls only when it restarts, which begins another session.
 *   <li>These libraries set no context, and vary no other field, in a MsgApp or a successful MsgAppResp.
 *   <li>The size limits protect the transport, not Raft.
 * </ul>
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class MergingWithRaftIT {
    private static final String PROGRAMS = "rafthttp-sidecar/src/test/raft-nodes/";
    private static final int HISTORIES = 150;

    @TempDir
    private Path directory;

    @Test
    @Tag("nodes")
    void shouldBeNoWorseThanLossForEtcdRaft() throws IOException {
        Path program = directory.resolve("raft-nodes").toAbsolutePath();
        Toolchains.go(PROGRAMS + "go", "build", "-o", program, ".").check();

        runHistories(program);
    }

    @Test
    @Tag("rust")
    void shouldBeNoWorseThanLossForRaftRs() throws IOException {
        Toolchains.cargo(PROGRAMS + "rust", directory.toAbsolutePath(), "build").check();

        runHistories(directory.resolve("debug/raft-nodes"));
    }

    private void runHistories(Path program) throws IOException {
        Set<String> seen = new TreeSet<>();
        try (RaftNodes subject = new RaftNodes(program, directory.resolve("subject.log"));
                RaftNodes control = new RaftNodes(program, directory.resolve("control.log"))) {
            for (long seed = Seed.or(0); seed < Seed.or(0) + HISTORIES; seed++) {
                try {
                    new MergingHistory(seed, subject, control, seen).run();
                } catch (AssertionError e) {
                    throw new AssertionError(e.getMessage() + "\nreplay with " + Seed.howToRepeat(seed), e);
                }
            }
        }
        assertThat(seen)
                .contains(
                        "merged appends accepted",
                        "merged appends rejected",
                        "conflicting log truncated",
                        "new entries discarded below the commit index",
                        "merged responses",
                        "MsgSnap",
                        "catch-up by heartbeats");
    }
}
