package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.OsErrors;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that a failed start exits, reports the responsible option, and removes the directories it created. */
class FailedStartTest {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    /**
     * Runs a command, replacing each {@code $FREE} with a distinct free URL. The command is stopped as soon as it
     * starts.
     */
    private int run(String command) {
        String[] args = Stream.of(command.replace("$DIR", directory.toString()).split(" +", -1))
                .map(word -> word.replace("$FREE", FreeUrls.next().toString()))
                .toArray(String[]::new);
        return Main.run(
                args, Map.of(), System.out, new PrintStream(err, true, StandardCharsets.UTF_8), new CountDownLatch(0));
    }

    private String error() {
        return err.toString(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        --listen-node      | sidecar --name=a --initial-cluster=a=$FREE --listen-node=$USED
        --initial-cluster  | sidecar --name=a --initial-cluster=a=$USED --listen-node=$FREE
        --peer             | sidecar --member-id=1 --cluster-id=1 --peer=1=$USED --listen-node=$FREE
        --listen-peer-urls | sidecar --member-id=1 --cluster-id=1 --listen-peer-urls=$USED --listen-node=$FREE
        --listen-node      | relay --initial-cluster=a=$FREE --targets=a=$FREE --listen-node=$USED
        --initial-cluster  | relay --initial-cluster=a=$USED --targets=a=$FREE --listen-node=$FREE
        --listen-uplink \
            | relay --initial-cluster=a=$FREE --targets=a=$FREE --listen-node=$FREE --local=a --listen-uplink=$USED
        """)
    void shouldReportOptionAndCleanUpWhenPortIsInUse(String option, String command) throws IOException {
        try (ServerSocket used = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + used.getLocalPort();

            assertThat(run(command.replace("$USED", "http://" + address)
                            + (command.startsWith("relay") ? " --state-dir=$DIR/new/state" : "")
                            + " --snapshot-dir=$DIR/new/snapshots"))
                    .isOne();

            assertThat(error())
                    .contains(": " + option + ": cannot listen on ", address + ": " + OsErrors.addressInUse());
            assumeFalse(OS.WINDOWS.isCurrentOs(), "On Windows, a failed start leaves its directories");
            assertThat(directory).isEmptyDirectory();
        }
    }

    @Test
    void shouldKeepExistingDirectoriesWhenStartFails() throws IOException {
        Path existing = Files.createDirectory(directory.resolve("existing"));
        Path file = Files.createFile(directory.resolve("file"));

        assertThat(run("relay --initial-cluster=a=$FREE --targets=a=$FREE --listen-node=$FREE"
                        + " --snapshot-dir=$DIR/existing/new --state-dir=$DIR/file/state"))
                .isOne();

        assertThat(error()).contains("--state-dir");
        assertThat(existing).isEmptyDirectory();
        assertThat(file).exists();
    }

    @Test
    void shouldKeepCreatedDirectoriesWhenStartSucceeds() {
        assertThat(run("sidecar --name=a --initial-cluster=a=$FREE --listen-node=$FREE"
                        + " --snapshot-dir=$DIR/snapshots"))
                .isZero();

        assertThat(directory.resolve("snapshots")).isDirectory();
    }
}
