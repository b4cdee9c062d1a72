package dev.rafthttp.internal.client.connector;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@link PeerAddresses} with the real JDK and C library resolvers against a failing name server. Requires root.
 */
class NameServerIT {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"en", "de"})
    void shouldUseCachedAddressUntilNameServerReturnsNxdomain(String language) throws Exception {
        Path config = directory.resolve("resolv.conf");
        Files.writeString(config, "nameserver 127.0.0.1\noptions timeout:10 attempts:1\n");
        String script = "ip link set lo up && mount --bind \"$1\" /etc/resolv.conf && shift && exec \"$@\"";

        String printed = Command.of(
                        "unshare",
                        "--net",
                        "--mount",
                        "env",
                        "LC_ALL=C.UTF-8",
                        "LANGUAGE=" + language,
                        "sh",
                        "-c",
                        script,
                        "sh",
                        config.toString(),
                        Jvm.JAVA,
                        "-cp",
                        System.getProperty("java.class.path"),
                        NameServerLookups.class.getName())
                .check();

        assertThat(printed.lines()
                        .filter(line -> line.contains(" -> "))
                        .map(line -> line.replaceFirst("(peer.example): .*", "$1"))
                        .toList())
                .as(printed)
                .isEqualTo(List.of(
                        "NOERROR -> 10.0.0.1",
                        "SERVFAIL -> 10.0.0.1",
                        "REFUSED -> 10.0.0.1",
                        "closed -> 10.0.0.1",
                        "NXDOMAIN -> java.net.UnknownHostException: peer.example",
                        "second SERVFAIL -> java.net.UnknownHostException: peer.example"));
    }
}
