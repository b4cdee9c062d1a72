package dev.rafthttp.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** A network namespace with nothing but a loopback interface, in which the ports that a page names are free. Needs root. */
final class Loopback implements AutoCloseable {
    private final ChildProcess holder = Command.of(
                    "unshare", "--net", "sh", "-c", "ip link set lo up && echo up && read -r _")
            .startPiped();

    Loopback() throws IOException {
        assertThat(holder.process().inputReader().readLine())
                .as("a network namespace, which needs root and iproute2")
                .isEqualTo("up");
    }

    /** A command that runs in the namespace. */
    List<String> command(List<String> command) {
        return Stream.concat(Stream.of("nsenter", "--net", "--target", String.valueOf(holder.pid())), command.stream())
                .toList();
    }

    @Override
    public void close() {
        holder.close();
    }
}
