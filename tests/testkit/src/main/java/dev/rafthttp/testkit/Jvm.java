package dev.rafthttp.testkit;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Commands that start another JVM on this one's class path. It has 256 MiB of heap and only the C1 compiler, because short runs
 * start sooner so. Options that a test gives win over these.
 */
public final class Jvm {
    /** This JVM's own program. */
    public static final Path JAVA = Path.of(System.getProperty("java.home"), "bin", "java");

    /** The options for short runs. */
    public static final List<String> QUICK = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private static final String LOG_CONFIGURATION = "-Dlogback.configurationFile=dev/rafthttp/testkit/logback.xml";

    private Jvm() {}

    /** Runs the main method of a class. */
    public static Command main(List<String> options, Class<?> main, List<String> arguments) {
        // Without a configuration, logback prints every debug line to standard output.
        List<String> all =
                Stream.concat(Stream.of(LOG_CONFIGURATION), options.stream()).toList();
        return java(all, CLASS_PATH, main.getName(), arguments);
    }

    /** Runs {@code rafthttp ARGUMENT...}. The module of the test must depend on rafthttp-cli. */
    public static Command rafthttp(List<String> options, List<String> arguments) {
        return java(options, classPathWithoutTests(), "dev.rafthttp.cli.Main", arguments);
    }

    /** As {@link #rafthttp(List, List)}, without further options for the JVM. */
    public static Command rafthttp(List<String> arguments) {
        return rafthttp(List.of(), arguments);
    }

    /** This JVM's class path without the classes of tests. */
    public static String classPathWithoutTests() {
        return Stream.of(CLASS_PATH.split(File.pathSeparator))
                .filter(part -> !part.endsWith("test-classes") && !part.endsWith("-tests.jar"))
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static Command java(List<String> options, String classPath, String main, List<String> arguments) {
        return Command.of(Stream.of(List.of(JAVA), QUICK, options, List.of("-cp", classPath, main), arguments)
                .flatMap(List::stream)
                .toList());
    }
}
