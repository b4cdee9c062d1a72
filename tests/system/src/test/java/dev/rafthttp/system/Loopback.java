package dev.rafthttp.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A network namespace with nothing but a loopback interface, in which all ports are free. Needs root. */
public final class Loopback implements AutoCloseable {
    private final ChildProcess holder = Command.of(
                    "unshare", "--net", "sh", "-c", "ip link set lo up && echo up && read -r _")
            .startPiped();

    public Loopback() throws IOException {
        assertThat(holder.process().inputReader().readLine())
                .as("a network namespace, which needs root and iproute2")
                .isEqualTo("up");
    }

    /** A command that runs in the namespace. */
    public List<String> command(List<String> command) {
        return Stream.concat(Stream.of("nsenter", "--net", "--target", String.valueOf(holder.pid())), command.stream())
                .toList();
    }

    /** The IP bytes of all packets so far, as the kernel counts them. */
    public long ipBytes() throws IOException {
        String interfaces = Files.readString(Path.of("/proc", String.valueOf(holder.pid()), "net", "dev"));
        return Long.parseLong(interfaces.split("lo:\\s*", 2)[1].split("\\s", 2)[0]);
    }

    @Override
    public void close() {
        holder.close();
    }
}
