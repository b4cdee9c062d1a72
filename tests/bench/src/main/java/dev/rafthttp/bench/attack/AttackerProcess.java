package dev.rafthttp.bench.attack;

import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/**
 * An attacker in a process of its own. The process has the lowest priority, because a real attacker does not take CPU time
 * from the machine that he attacks, except for what the attack costs there.
 */
public final class AttackerProcess implements AutoCloseable {
    private final Process process;
    private final BufferedReader lines;

    /**
     * Starts the process, which waits for {@link #begin}.
     *
     * @param main the class that has the command {@code attack}
     */
    public AttackerProcess(Class<?> main, Attack attack, Victim victim) throws IOException {
        process = new ProcessBuilder(List.of(
                        "nice",
                        "-n",
                        "19",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx512m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        main.getName(),
                        "attack",
                        attack.toString(),
                        victim.peers().toString(),
                        victim.node().toString()))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "end-attacker"));
        lines = process.inputReader(StandardCharsets.UTF_8);
        String first = lines.readLine();
        if (!Lines.READY.equals(first)) {
            throw new IOException("the attacker does not start: it said " + first);
        }
    }

    public void begin() throws IOException {
        process.getOutputStream().write('\n');
        process.getOutputStream().flush();
    }

    /** The CPU time that it has taken since its start. */
    public long cpuNanos() {
        return ProcessCpu.nanos(process.toHandle());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
