package dev.rafthttp.admin.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockTest {
    private static final String SELF = "process " + ProcessHandle.current().pid();
    private static final int ROUNDS = 200;

    @TempDir
    private Path tempDir;

    /** Locks the directory given as its argument, prints the lock, and holds it until stdin is closed. */
    static final class Holder {
        private Holder() {}

        public static void main(String[] args) throws IOException {
            try (DirectoryLock lock = DirectoryLock.acquire(Path.of(args[0]), "the holder")) {
                System.out.println(lock);
                while (System.in.read() >= 0) {
                    // Discard input until EOF.
                }
            }
        }
    }

    @Test
    void shouldReportHolderWhenLockedByThisProcess() throws IOException {
        Path nested = tempDir.resolve("a/b");
        try (DirectoryLock held = DirectoryLock.acquire(nested, "the sidecar of member a")) {
            // Try twice: a failed attempt must not release the lock.
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThatExceptionOfType(DirectoryInUseException.class)
                        .isThrownBy(() -> DirectoryLock.acquire(nested, "the sidecar of member b"))
                        .withMessage(held.directory() + " is in use by the sidecar of member a, " + SELF);
            }
        }
        DirectoryLock.acquire(nested, "the sidecar of member b").close();
    }

    private ChildProcess holder() {
        return Jvm.main(List.of(), Holder.class, List.of(tempDir.toString())).startPiped();
    }

    @Test
    void shouldAllowOtherProcessToLockAfterClose() throws IOException {
        DirectoryLock closed = DirectoryLock.acquire(tempDir, "the first");
        closed.close();
        assertThat(closed).hasToString(tempDir.toRealPath() + " (released)");

        try (ChildProcess holder = holder();
                BufferedReader out = holder.process().inputReader()) {
            assertThat(out.readLine()).endsWith(" (locked)");
        }
    }

    @Test
    void shouldNotReleaseNextLockWhenClosedTwice() throws IOException {
        DirectoryLock first = DirectoryLock.acquire(tempDir, "the first");
        first.close();
        try (DirectoryLock next = DirectoryLock.acquire(tempDir, "the next")) {
            first.close();

            assertThatExceptionOfType(DirectoryInUseException.class)
                    .isThrownBy(() -> DirectoryLock.acquire(tempDir, "the third"))
                    .withMessage(next.directory() + " is in use by the next, " + SELF);
        }
    }

    /** Verifies that close() releases the OS lock before another thread can acquire the directory. */
    @Test
    void shouldAcquireLockWhenRacingWithClose() throws Exception {
        ExecutorService closing = Executors.newSingleThreadExecutor();
        try {
            DirectoryLock held = DirectoryLock.acquire(tempDir, "the first");
            for (int round = 0; round < ROUNDS; round++) {
                Future<?> closed = closing.submit(closer(held));
                held = acquireWhenFree();
                closed.get();
            }
            held.close();
        } finally {
            closing.shutdownNow();
        }
    }

    private static Callable<Void> closer(DirectoryLock held) {
        return () -> {
            held.close();
            return null;
        };
    }

    private DirectoryLock acquireWhenFree() throws IOException {
        while (true) {
            try {
                return DirectoryLock.acquire(tempDir, "the next");
            } catch (DirectoryInUseException notYet) {
                Thread.onSpinWait();
            }
        }
    }

    @Test
    void shouldReportHolderWhenLockedByAnotherProcess() throws IOException {
        try (ChildProcess holder = holder();
                BufferedReader out = holder.process().inputReader()) {
            assertThat(out.readLine()).endsWith(" (locked)");

            assertThatExceptionOfType(DirectoryInUseException.class)
                    .isThrownBy(() -> DirectoryLock.acquire(tempDir, "the next"))
                    .withMessage(tempDir.toRealPath() + " is in use by the holder, process " + holder.pid());
        }
        // The holder process has been killed, which releases its lock.
        DirectoryLock.acquire(tempDir, "the next").close();
    }

    @Test
    @DisabledOnOs(
            value = OS.WINDOWS,
            disabledReason = "Windows creates symbolic links only with a privilege, and Wine never")
    void shouldResolveSymbolicLinks() throws IOException {
        Path link = Files.createSymbolicLink(tempDir.resolve("link"), Files.createDirectory(tempDir.resolve("real")));
        try (DirectoryLock held = DirectoryLock.acquire(link, "the first")) {
            assertThat(held.directory()).isEqualTo(tempDir.resolve("real").toRealPath());
            assertThatExceptionOfType(DirectoryInUseException.class)
                    .isThrownBy(() -> DirectoryLock.acquire(tempDir.resolve("real"), "the second"));
        }
    }

    @Test
    void shouldFailWhenDirectoryCannotBeCreated() throws IOException {
        Path file = Files.createFile(tempDir.resolve("file"));

        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> DirectoryLock.acquire(file.resolve("below"), "the first"))
                .withMessageContaining(file.toString());
    }
}
