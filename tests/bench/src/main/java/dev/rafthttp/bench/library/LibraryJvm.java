package dev.rafthttp.bench.library;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.LibraryMember;
import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Builds the command for a JVM that runs a {@link LibraryMember}.
 *
 * @param member the name of that class
 */
public record LibraryJvm(String member, String classPath) {
    public static LibraryJvm of(Class<? extends LibraryMember> member) {
        return new LibraryJvm(member.getName(), System.getProperty("java.class.path"));
    }

    public static LibraryJvm sofaJRaft() {
        return ofPeer("sofajraft", "SofaJRaftMember");
    }

    public static LibraryJvm ratis() {
        return ofPeer("ratis", "RatisMember");
    }

    /** Apart from the load generator, its class path has only its own dependencies, such as an older RocksDB. */
    private static LibraryJvm ofPeer(String module, String member) {
        Path target = Checkout.resolve("tests/bench/peers/" + module + "/target");
        String classPath = Stream.concat(
                        Stream.of(target.resolve("classes").toString(), target.resolve("lib") + "/*"),
                        Stream.of(LibraryJvm.class, Checkout.class, Histogram.class)
                                .map(LibraryJvm::locationOf))
                .collect(Collectors.joining(File.pathSeparator));
        return new LibraryJvm("dev.rafthttp.bench." + module + "." + member, classPath);
    }

    private static String locationOf(Class<?> type) {
        return Path.of(URI.create(
                        type.getProtectionDomain().getCodeSource().getLocation().toString()))
                .toString();
    }

    /** Returns a command whose main class receives the member's class, the directory, and then {@code arguments}. */
    public Command command(List<String> options, Class<?> main, Path directory, List<?> arguments) {
        List<Object> words = new ArrayList<>(List.of(Jvm.JAVA));
        words.addAll(options);
        // SOFAJRaft's transport logs to the home directory, and its buffers exceed the default limit with 32 groups.
        // A killed process also leaves its copy of RocksDB in the temporary directory.
        Path scratch = directory.getParent();
        words.addAll(List.of("-Duser.home=" + scratch, "-Djava.io.tmpdir=" + scratch, "-XX:MaxDirectMemorySize=6g"));
        words.addAll(List.of("-cp", classPath, main.getName(), member, directory));
        words.addAll(arguments);
        return Command.of(words);
    }
}
