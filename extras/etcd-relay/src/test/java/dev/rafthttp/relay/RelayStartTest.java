package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.DialWatch;
import dev.rafthttp.testkit.OsErrors;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the errors that prevent a relay from starting. */
class RelayStartTest {
    private static final String SELF = "process " + ProcessHandle.current().pid();

    @TempDir
    private Path directory;

    private RelayOptions options(URI frontendOfB, URI target, URI node, String state) {
        return new RelayOptions(
                Relays.alone(),
                List.of(
                        Relays.member(Relays.A, Relays.freeUrl(), target),
                        Relays.member(Relays.B, frontendOfB, Relays.freeUrl())),
                ApiSettings.plain(node),
                Duration.ofSeconds(2),
                directory.resolve(state),
                Relays.SETTINGS);
    }

    private static void startAndClose(RelayOptions options) {
        try (Relay relay = new Relay(options)) {
            relay.start();
        }
    }

    @Test
    void shouldNotDialWhenPortIsInUse() throws IOException {
        URI frontend = Relays.freeUrl();
        URI node = Relays.freeUrl();
        try (DialWatch target = new DialWatch();
                Relay first = new Relay(options(frontend, Relays.freeUrl(), node, "first"))) {
            first.start();
            URI real = target.url();

            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(() -> startAndClose(options(frontend, real, Relays.freeUrl(), "second")))
                    .withMessage("cannot listen on " + frontend + ": " + OsErrors.addressInUse());
            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(() -> startAndClose(options(Relays.freeUrl(), real, node, "second")))
                    .withMessage("cannot listen on " + node + ": " + OsErrors.addressInUse());

            assertThat(target.wasDialed()).isFalse();
        }
    }

    @Test
    void shouldReportLockHolderWhenStateDirectoryIsInUse() throws IOException {
        try (Relay first = new Relay(options(Relays.freeUrl(), Relays.freeUrl(), Relays.freeUrl(), "state"))) {
            first.start();
            Path state = directory.resolve("state");

            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(
                            () -> startAndClose(options(Relays.freeUrl(), Relays.freeUrl(), Relays.freeUrl(), "state")))
                    .withMessage("--state-dir \"" + state + "\": cannot lock the directory: " + state.toRealPath()
                            + " is in use by the relay for cluster cafe, " + SELF);
        }
    }
}
