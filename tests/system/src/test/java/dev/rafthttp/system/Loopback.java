package dev.rafthttp.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** An isolated network namespace that contains only a loopback interface. Requires root. */
public final class Loopback implements AutoCloseable {
    private final ChildProcess holder = Command.of(
                    "unshare", "--net", "sh", "-c", "ip link set lo up && echo up && read -r _")
            .startPiped();

    public Loopback() throws IOException {
        assertThat(holder.process().inputReader().readLine())
                .as("network namespace setup (requires root and iproute2)")
                .isEqualTo("up");
    }

    /** Wraps {@code command} so that it runs in the namespace. */
    public List<String> command(List<String> command) {
        return Stream.concat(Stream.of("nsenter", "--net", "--target", String.valueOf(holder.pid())), command.stream())
                .toList();
    }

    /** Returns the total size in bytes of all IP packets sent in the namespace so far, as counted by the kernel. */
    public long ipBytes() throws IOException {
        String interfaces = Files.readString(Path.of("/proc", String.valueOf(holder.pid()), "net", "dev"));
        return Long.parseLong(interfaces.split("lo:\\s*", 2)[1].split("\\s", 2)[0]);
    }

    @Override
    public void close() {
        holder.close();
    }
}
