package dev.rafthttp.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.system.Loopback;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts processes with two plain peer ports on the wildcard address, in a network namespace of their own. */
@Tag("network")
class PlainPortIT {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "sidecar --member-id=1 --cluster-id=1 --listen-peer-urls=http://0.0.0.0:2380,http://0.0.0.0:2390",
                "relay --initial-cluster=a=http://0.0.0.0:2380,b=http://0.0.0.0:2390"
                        + " --targets=a=http://127.0.0.1:2480,b=http://127.0.0.1:2490"
            })
    void shouldWarnOnceWhenPeerPortsHaveNoTls(String arguments, @TempDir Path directory) throws IOException {
        List<String> command = Jvm.rafthttp(List.of(arguments.split(" "))).words();
        try (Loopback namespace = new Loopback();
                ChildProcess process =
                        Command.of(namespace.command(command)).in(directory).start(directory.resolve("log"))) {
            await().untilAsserted(() -> assertThat(process.output()).contains("API listening on"));

            assertThat(process.output()).containsOnlyOnce("has no TLS, so anyone who reaches it can act as a member");
        }
    }
}
