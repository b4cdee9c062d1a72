package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.link.Carrier;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A benchmark program that runs in its own process.
 *
 * @param name the prefix of its result lines
 * @param command the command line, without scenario arguments
 */
public record Program(String name, List<String> command) {
    public Program {
        command = List.copyOf(command);
    }

    /** Returns whether this is rafthttp, which can also run with sidecars. */
    boolean isOurs() {
        return name.equals(Carrier.RAFTHTTP.toString());
    }

    /** Returns whether this program uses etcd's transport. */
    public boolean isGo() {
        return GoPeer.find(name).isPresent();
    }

    /**
     * Starts the program and waits for it to warm up.
     *
     * @param errors the file for standard error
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
