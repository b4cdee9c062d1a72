package dev.rafthttp.cli;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the class data archive from which the next start of this command is quicker (ADR 15). The launcher names the
 * archive, and has the JVM list the classes that it loads. Once the command has run for a while, a second JVM writes those
 * classes into the archive. So this process does not pause, and has an archive also if it is killed. Has its own thread.
 */
final class ClassArchive {
    private static final Logger LOG = LoggerFactory.getLogger(ClassArchive.class);

    /** By then the command has met its peers, and has loaded the classes for that. The property is for tests. */
    private static final Duration DELAY = Duration.ofSeconds(Long.getLong("rafthttp.cds.delay", 60));

    /** Each installation and Java has one for each command, of about 40 MB. */
    private static final int MAX_ARCHIVES = 6;

    private static final String SUFFIX = ".jsa";

    private final Path archive;

    private ClassArchive(Path archive) {
        this.archive = archive;
    }

    /** Begins to make the archive, if the launcher asks for one and this JVM has not started from it. */
    static void makeIfMissing() {
        String archive = System.getProperty("rafthttp.cds.archive");
        String loaded = System.getProperty("rafthttp.cds.classes");
        if (archive == null || loaded == null) {
            return;
        }
        try {
            // The JVM goes on writing to the deleted file, and a kill leaves nothing behind.
            InputStream classes = Files.newInputStream(Path.of(loaded));
            Files.delete(Path.of(loaded));
            Thread thread = new Thread(() -> new ClassArchive(Path.of(archive)).run(classes), "class-archive");
            thread.setDaemon(true);
            thread.start();
        } catch (IOException e) {
            warn(archive, e);
        }
    }

    private void run(InputStream classes) {
        try (classes) {
            if (!isInUse()) {
                Thread.sleep(DELAY.toMillis());
                make(new String(classes.readAllBytes(), StandardCharsets.UTF_8));
            }
        } catch (IOException | InterruptedException e) {
            warn(archive.toString(), e);
        }
    }

    private static void warn(String archive, Exception cause) {
        LOG.warn("the class data archive {} is not made: {}", archive, cause.toString());
    }

    /** A JVM whose archive does not fit its jars or its build shares no classes at all. */
    private static boolean isInUse() {
        return Boolean.getBoolean("rafthttp.cds.given")
                && System.getProperty("java.vm.info", "").contains("sharing");
    }

    private void make(String classes) throws IOException, InterruptedException {
        Path list = archive.resolveSibling("next.classes");
        Path next = archive.resolveSibling("next.archive");
        try (FileChannel lockFile =
                FileChannel.open(archive.resolveSibling("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            // Against other processes, until the file is closed.
            lockFile.lock();
            // The last line may be incomplete.
            Files.writeString(list, classes.substring(0, classes.lastIndexOf('\n') + 1));
            dump(list, next);
            // A JVM trusts its archive, so half of one must not be there after a power failure.
            try (FileChannel written = FileChannel.open(next)) {
                written.force(true);
            }
            Files.move(next, archive, StandardCopyOption.ATOMIC_MOVE);
            Files.delete(list);
            deleteOldest();
        }
        LOG.info("the next start is quicker, from the class data archive {}", archive);
    }

    private static void dump(Path list, Path to) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xshare:dump",
                        "-Xlog:cds*=error",
                        "-XX:SharedClassListFile=" + list,
                        "-XX:SharedArchiveFile=" + to,
                        "-cp",
                        System.getProperty("java.class.path"))
                .redirectErrorStream(true);
        // They may name an agent, or a port.
        command.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
        Process java = command.start();
        String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (java.waitFor() != 0) {
            throw new IOException("java -Xshare:dump ended with status " + java.exitValue() + ": "
                    + output.lines().reduce("", (before, last) -> last));
        }
    }

    private void deleteOldest() throws IOException {
        try (Stream<Path> files = Files.list(archive.resolveSibling("."))) {
            List<File> oldest = files.map(Path::toFile)
                    .filter(file -> file.getName().endsWith(SUFFIX))
                    .sorted(Comparator.comparingLong(File::lastModified).reversed())
                    .skip(MAX_ARCHIVES)
                    .toList();
            for (File file : oldest) {
                Files.delete(file.toPath());
            }
        }
    }
}
