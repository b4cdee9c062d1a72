package dev.rafthttp.interop;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A host for test processes: either the local machine or a network namespace with its own loopback interface.
 *
 * @param prefix the command prefix that runs a process on this host
 * @param address the IP address at which clients and other hosts reach this host
 */
record Host(String name, List<String> prefix, String address) {
    static final Host MACHINE = new Host("machine", List.of(), "127.0.0.1");

    ChildProcess start(List<String> command, Path output) {
        return Command.of(Stream.concat(prefix.stream(), command.stream()).toList())
                .start(output);
    }
}
