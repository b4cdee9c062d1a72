package dev.rafthttp.examples.raft.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rafthttp.examples.raft.Main;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Runs a member's {@link Main} in a child process, and reads what it prints. */
final class MemberProcess {
    private final int id;
    private final Process process;
    private final PrintStream input;
    private final List<String> output = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Boolean> outcomes = new LinkedBlockingQueue<>();

    /** @param directory has the files of {@link Certificates}, and receives the member's data */
    MemberProcess(int id, Path directory, List<String> urls) throws IOException {
        this.id = id;
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // A killed JVM would leave the file of its performance counters behind.
        command.addAll(List.of("-Xmx256m", "-XX:-UsePerfData", "-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(Main.class.getName(), Integer.toString(id)));
        for (String file : List.of("data-" + id, id + ".pem", id + ".key", "ca.pem")) {
            command.add(directory.resolve(file).toString());
        }
        command.addAll(urls);
        process = new ProcessBuilder(command).redirectErrorStream(true).start();
        input = new PrintStream(process.getOutputStream(), true, UTF_8);
        Thread reader = new Thread(this::readOutput, "output-" + id);
        reader.setDaemon(true);
        reader.start();
    }

    private void readOutput() {
        Scanner lines = new Scanner(process.getInputStream(), UTF_8);
        while (lines.hasNextLine()) {
            String line = lines.nextLine();
            output.add(line);
            if (line.startsWith("committed: ") || line.startsWith("failed: ")) {
                outcomes.add(line.startsWith("committed: "));
            }
        }
    }

    int id() {
        return id;
    }

    /** Proposes a line, and returns whether this member has committed it as the leader. */
    boolean write(String line) throws InterruptedException {
        input.println(line);
        Boolean outcome = null;
        while (outcome == null) {
            checkAlive();
            outcome = outcomes.poll(100, TimeUnit.MILLISECONDS);
        }
        return outcome;
    }

    /** Returns the rest of the last line that contains a text, or the empty string. */
    String lastAfter(String text) {
        checkAlive();
        return output.stream()
                .filter(line -> line.contains(text))
                .reduce((earlier, later) -> later)
                .map(line -> line.substring(line.indexOf(text) + text.length()))
                .orElse("");
    }

    private void checkAlive() {
        if (!process.isAlive()) {
            throw new IllegalStateException("member " + id + " has exited:\n" + String.join("\n", output));
        }
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }
}
