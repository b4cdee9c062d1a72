package dev.rafthttp.sidecar.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * Three nodes of a real Raft library, in one of the programs in {@code src/test/raft-nodes}. Each line of input is a
 * node ID, a command and an argument: {@code start MAX-MESSAGE-BYTES}, {@code campaign}, {@code tick}, {@code propose
 * TEXT}, {@code step HEX}, {@code unreachable ID} or {@code compact}. The program responds with one line, a {@link
 * Report}.
 */
final class RaftNodes implements AutoCloseable {
    private final ChildProcess process;
    private final BufferedWriter commands;
    private final BufferedReader reports;

    record State(boolean isLeader, long term, long commit, long lastIndex, long lastTerm) {}

    /**
     * What a node did for one command.
     *
     * @param matched a leader's match index for each node
     * @param applied the entries that it applied, each as {@code INDEX=TERM:DATA}
     */
    record Report(State state, List<Long> matched, List<String> applied, List<Message> sent) {}

    RaftNodes(Path program, Path log) {
        process = Command.of(program).startPiped(log);
        commands = process.process().outputWriter(UTF_8);
        reports = process.process().inputReader(UTF_8);
    }

    Report step(Message message) throws IOException {
        return run(message.getTo(), "step", HexFormat.of().formatHex(message.toByteArray()));
    }

    Report run(long node, String command, Object argument) throws IOException {
        commands.append(node + " " + command + " " + argument + "\n").flush();
        String line = reports.readLine();
        if (line == null) {
            throw new AssertionError("node " + node + " crashed in " + command + ": " + process.output());
        }
        String[] parts = line.split("\\|", -1);
        List<Long> numbers = words(parts[0]).skip(1).map(Long::valueOf).toList();
        List<Message> sent = new ArrayList<>();
        for (String hex : words(parts[3]).toList()) {
            sent.add(Message.parseFrom(HexFormat.of().parseHex(hex)));
        }
        return new Report(
                new State(line.startsWith("true"), numbers.get(0), numbers.get(1), numbers.get(2), numbers.get(3)),
                words(parts[1]).map(Long::valueOf).toList(),
                words(parts[2]).toList(),
                sent);
    }

    private static Stream<String> words(String text) {
        return Stream.of(text.split(" ")).filter(word -> !word.isEmpty());
    }

    @Override
    public void close() {
        process.close();
    }
}
