package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.DialWatch;
import dev.rafthttp.testkit.OsErrors;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Verifies that a sidecar acquires its directories and ports before dialing, and reports conflicts. */
class SidecarStartTest extends SidecarPair {
    /**
     * Returns options for a second sidecar of member a. Only the given ports and directory can conflict with the first
     * sidecar.
     */
    private SidecarOptions second(URI own, URI other, URI node, String name) {
        return Sidecars.options(Sidecars.A, own, Sidecars.B, other, node, directory.resolve(name), Optional.empty());
    }

    @Test
    void shouldNotDialWhenNodePortIsInUse() throws IOException {
        a();
        try (DialWatch peer = new DialWatch()) {
            SidecarOptions options = second(Sidecars.freeUrl(), peer.url(), nodeA, "second");

            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(() -> start(options))
                    .withMessage("cannot listen on " + nodeA + ": " + OsErrors.addressInUse());

            assertThat(peer.wasDialed()).isFalse();
        }
    }

    @Test
    void shouldNotDialWhenPeerPortIsInUse() throws IOException {
        a();
        try (DialWatch peer = new DialWatch()) {
            SidecarOptions options = second(peerA, peer.url(), Sidecars.freeUrl(), "second");

            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(() -> start(options))
                    .withMessageContaining("cannot listen on")
                    .withMessageContaining(OsErrors.addressInUse());

            assertThat(peer.wasDialed()).isFalse();
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "A unix:/PATH address needs a POSIX path")
    void shouldNotDialWhenUnixSocketIsInUse() throws IOException {
        URI socket = URI.create("unix:" + directory.resolve("node.sock"));
        start(second(peerA, peerB, socket, "first"));
        try (DialWatch peer = new DialWatch()) {
            SidecarOptions options = second(Sidecars.freeUrl(), peer.url(), socket, "second");

            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(() -> start(options))
                    .withMessageStartingWith("cannot listen on " + socket + ": another process is listening");

            assertThat(peer.wasDialed()).isFalse();
        }
    }

    @Test
    void shouldReportLockHolderWhenDirectoryIsInUse() throws IOException {
        a();
        try (DialWatch peer = new DialWatch()) {
            Path snapshots = directory.resolve("snapshots-a");
            SidecarOptions options = Sidecars.options(
                    Sidecars.A,
                    Sidecars.freeUrl(),
                    Sidecars.B,
                    peer.url(),
                    Sidecars.freeUrl(),
                    directory,
                    Optional.empty());

            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(() -> start(options))
                    .withMessage("--snapshot-dir \"" + snapshots
                            + "\": cannot lock the directory: "
                            + snapshots.toRealPath() + " is in use by the sidecar for member a, process "
                            + ProcessHandle.current().pid());

            assertThat(peer.wasDialed()).isFalse();
        }
    }

    @Test
    void shouldMentionOptionWhenDirectoryCannotBeCreated() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));

        assertThatExceptionOfType(CannotRunException.class)
                .isThrownBy(() -> new Sidecar(
                        second(peerA, peerB, nodeA, file.getFileName().toString()), Instruments.of(Optional.empty())))
                .withMessageStartingWith("--snapshot-dir \"" + file.resolve("snapshots-a")
                        + "\": cannot create or write to the directory")
                .withMessageContaining(file.toString());
    }

    @Test
    void shouldDeleteTemporaryFileOfCrashedProcess() throws IOException {
        Path file = Files.createFile(
                Files.createDirectory(optionsOfA().snapshotDir()).resolve("upload-1.tmp"));

        a();

        await().until(() -> Files.notExists(file));
    }
}
