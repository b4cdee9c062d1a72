package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * One of the programs that are compared. Each of its runs is a process of its own.
 *
 * @param name the first word of its lines
 * @param command the command that starts it, without the arguments of a scenario
 */
public record Program(String name, List<String> command) {
    public Program {
        command = List.copyOf(command);
    }

    /** Whether it is a build of this project, which can also be run with sidecars. */
    boolean isBuild() {
        return name.equals(Carrier.RAFTHTTP.toString()) || name.equals(Comparison.BEFORE);
    }

    /** Whether it is one of etcd's transports. */
    public boolean isGo() {
        return GoPeer.find(name).isPresent();
    }

    /**
     * Starts it, and returns when it waits for its first turn.
     *
     * @param errors the file that takes its standard error
     */
    public WarmProgram warm(List<String> arguments, File errors) throws IOException, InterruptedException {
        return new WarmProgram(name, with(arguments), errors);
    }

    private List<String> with(List<String> arguments) {
        List<String> whole = new ArrayList<>(command);
        whole.addAll(arguments);
        return whole;
    }

    /**
     * Runs it, and waits for its end.
     *
     * @param errors the file that takes its standard error
     * @param shown is given each line as it comes
     * @return the lines it printed
     * @throws IOException if it cannot be started or fails
     */
    public List<String> run(List<String> arguments, File errors, Consumer<String> shown)
            throws IOException, InterruptedException {
        List<String> lines;
        int status;
        try (ChildProcess process = Command.of(with(arguments)).startPiped(errors.toPath());
                var reader = process.process().inputReader()) {
            lines = reader.lines().peek(shown).toList();
            status = process.awaitExit(WarmProgram.END_LIMIT);
        }
        if (status != 0) {
            throw new IOException(
                    name + " " + String.join(" ", arguments) + " ended with status " + status + "; see " + errors);
        }
        return lines;
    }
}
