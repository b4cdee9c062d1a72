package dev.rafthttp.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.network.Pair.Load;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;

/** Tests two members that connect through Squid, which requires credentials and allows only their ports. */
@Tag("network")
class SquidIT {
    private static final String PASSWORD = "s3cr@t+/";
    private static final String CREDENTIALS = "raft:s3cr%40t+%2F@";

    private static final URI PROXY = FreeUrls.next();
    private static final URI LEADER = FreeUrls.next();
    private static final URI FOLLOWER = FreeUrls.next();

    /** A port that Squid allows but that has no listener. */
    private static final URI DOWN = FreeUrls.next();

    @TempDir
    private static Path directory;

    private static ChildProcess squid;

    private final LogLines log = LogLines.named(Logger.ROOT_LOGGER_NAME);

    @BeforeAll
    static void startSquid() throws IOException {
        // Make the directory readable by all users, because Squid runs its helpers as another user when it is started
        // as root.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path passwords = Files.writeString(
                directory.resolve("passwords"),
                "raft:" + Command.of("openssl", "passwd", "-apr1", PASSWORD).check());
        Files.setPosixFilePermissions(passwords, PosixFilePermissions.fromString("rw-r--r--"));
        Files.writeString(
                directory.resolve("squid.conf"),
                Files.readString(Checkout.resolve("tests/network/proxies/squid/squid.conf"))
                                .replace(
                                        " 2380",
                                        " " + LEADER.getPort() + " " + FOLLOWER.getPort() + " " + DOWN.getPort())
                                .replace("10.0.0.1:3128", PROXY.getAuthority())
                                .replace("/etc/squid/passwords", passwords.toString())
                        + """
                        pid_filename none
                        cache_log /dev/null
                        access_log none
                        netdb_filename none
                        pinger_enable off
                        shutdown_lifetime 0 seconds
                        """);
        squid = Command.of(Command.find("squid"), "-N", "-d1", "-n", "rafthttp" + PROXY.getPort(), "-f", "squid.conf")
                .in(directory)
                .start(directory.resolve("squid.log"));
        await("Squid to accept connections")
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    assertThat(squid.isAlive()).as(squid.output()).isTrue();
                    try (Socket socket = new Socket(PROXY.getHost(), PROXY.getPort())) {
                        return socket.isConnected();
                    }
                });
    }

    @AfterAll
    static void stopSquid() {
        // Send SIGTERM first so that Squid releases its shared memory.
        squid.process().destroy();
        if (!squid.exitsWithin(Duration.ofSeconds(10))) {
            squid.kill();
        }
    }

    @AfterEach
    void assertPasswordNotLogged() {
        log.close();
        assertThat(log.texts()).noneMatch(line -> line.contains("s3cr"));
    }

    private static Pair pair(String credentials, URI proxy, Dialect dialect) {
        URI url = URI.create("http://" + credentials + proxy.getAuthority());
        return new Pair(
                LEADER,
                FOLLOWER,
                directory,
                builder -> builder.forwardProxy(url).peerDialect(dialect));
    }

    @ParameterizedTest
    @EnumSource
    void shouldTunnelMessagesAndSnapshotsWhenCredentialsAreValid(Dialect dialect) {
        try (Pair pair = pair(CREDENTIALS, PROXY, dialect)) {
            pair.connect(LEADER, FOLLOWER);
            pair.awaitAttached();

            pair.send(new Load(300, 100, 1 << 20), Duration.ofSeconds(2)).join();

            await().untilAsserted(() -> assertThat(pair.messages.missing()).isZero());
            assertThat(pair.messages.received(MessageType.MsgApp)).isEqualTo(600);
            pair.messages.assertIntactAndInOrder();
            assertThat(pair.mode()).isEqualTo("streams");
            assertThat(pair.sendSnapshot(4 << 20)).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    private void assertLogged(String credentials, URI proxy, URI follower, String... fragments) {
        try (Pair pair = pair(credentials, proxy, Dialect.PUSH)) {
            pair.connect(LEADER, follower);

            await().untilAsserted(() -> assertThat(log.warnings())
                    .anySatisfy(line -> assertThat(line)
                            .contains("the forward proxy at " + proxy.getAuthority())
                            .contains(fragments)));
        }
    }

    @Test
    void shouldLogPortWhenSquidDeniesConnect() {
        URI other = FreeUrls.next();

        assertLogged(CREDENTIALS, PROXY, other, "403 Forbidden", "must allow CONNECT to port " + other.getPort());
    }

    @Test
    void shouldLogHintWhenCredentialsAreMissing() {
        assertLogged("", PROXY, FOLLOWER, "407", "credentials required");
    }

    @Test
    void shouldLogAuthenticationFailureWhenPasswordIsWrong() {
        assertLogged("raft:s3cret@", PROXY, FOLLOWER, "407", "incorrect username or password");
    }

    @Test
    void shouldLogUnreachablePeerWhenSquidCannotConnect() {
        assertLogged(CREDENTIALS, PROXY, DOWN, "503", "cannot resolve or reach the peer");
    }

    @Test
    void shouldLogConnectionFailureWhenProxyIsDown() {
        assertLogged(CREDENTIALS, DOWN, FOLLOWER, "Connection refused");
    }
}
