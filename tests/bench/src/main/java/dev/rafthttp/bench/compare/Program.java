package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.link.Carrier;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * One of the programs that are compared. It runs in its own process.
 *
 * @param name the first word of its lines
 * @param command the command that starts it, without the arguments of a scenario
 */
public record Program(String name, List<String> command) {
    public Program {
        command = List.copyOf(command);
    }

    /** Whether it is this project, which can also be run with sidecars. */
    boolean isOurs() {
        return name.equals(Carrier.RAFTHTTP.toString());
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
}
