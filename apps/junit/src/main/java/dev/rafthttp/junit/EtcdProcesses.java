package dev.rafthttp.junit;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The etcd members that a test has started. Belongs to the thread of the test. */
final class EtcdProcesses {
    private static final long STOP_SECONDS = 10;

    private final List<Process> all = new ArrayList<>();

    /**
     * Starts a member. Its log is FOLDER/NAME.log.
     *
     * @param urls where it is reached
     * @param cluster the options that all members have
     * @param more the options of the test, after all others, so that etcd takes these if there are two
     */
    Process start(String name, MemberUrls urls, Path folder, List<String> cluster, List<String> more)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "etcd",
                "--name=" + name,
                "--data-dir=" + folder.resolve(name),
                "--initial-advertise-peer-urls=" + urls.frontend(),
                "--listen-peer-urls=" + urls.target(),
                "--listen-client-urls=" + urls.client(),
                "--advertise-client-urls=" + urls.client()));
        command.addAll(cluster);
        command.addAll(more);
        File log = Files.createDirectories(folder).resolve(name + ".log").toFile();
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
                .start();
        all.add(process);
        return process;
    }

    /** Ends all members, so that their directories can be deleted. */
    void stop() throws InterruptedException {
        all.forEach(Process::destroy);
        for (Process process : all) {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
        }
    }
}
