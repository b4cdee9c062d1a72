package dev.rafthttp.conformance;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A run of the command.
 *
 * @param status with which it would end its process
 * @param output what it printed
 */
record Command(int status, String output) {
    /** Runs the command with its options, and a command that starts an implementation. */
    static Command run(List<String> options, List<String> implementation) {
        List<String> all = new ArrayList<>(options);
        if (!implementation.isEmpty()) {
            all.add("--");
            all.addAll(implementation);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        int status = Main.run(all.toArray(String[]::new), out, out);
        return new Command(status, bytes.toString(StandardCharsets.UTF_8));
    }

    /** Starts a class of the tests' class path in a JVM of its own. */
    static List<String> java(String main, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                main));
        command.addAll(List.of(arguments));
        return command;
    }
}
