package dev.rafthttp.conformance;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A run of the command.
 *
 * @param status with which it would end its process
 * @param output what it printed
 */
record SuiteRun(int status, String output) {
    /** Runs the command with its options, and a command that starts an implementation. */
    static SuiteRun run(List<String> options, List<String> implementation) {
        List<String> all = new ArrayList<>(options);
        if (!implementation.isEmpty()) {
            all.add("--");
            all.addAll(implementation);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        int status = Main.run(all.toArray(String[]::new), out, out);
        return new SuiteRun(status, bytes.toString(StandardCharsets.UTF_8));
    }
}
