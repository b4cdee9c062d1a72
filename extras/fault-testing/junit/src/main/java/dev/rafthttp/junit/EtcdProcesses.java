package dev.rafthttp.junit;

import dev.rafthttp.internal.concurrent.Interrupts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Manages the etcd processes started by a test. Confined to the test thread. */
final class EtcdProcesses {
    private static final long STOP_SECONDS = 10;

    private final List<Process> processes = new ArrayList<>();

    /**
     * Starts a member that logs to {@code NAME.log} in the given directory.
     *
     * @param clusterOptions the options shared by all members
     * @param extraOptions additional options, appended last so that they override the others
     */
    Process start(String name, MemberUrls urls, Path directory, List<String> clusterOptions, List<String> extraOptions)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "etcd",
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--initial-advertise-peer-urls=" + urls.frontend(),
                "--listen-peer-urls=" + urls.target(),
                "--listen-client-urls=" + urls.client(),
                "--advertise-client-urls=" + urls.client()));
        command.addAll(clusterOptions);
        command.addAll(extraOptions);
        File log = Files.createDirectories(directory).resolve(name + ".log").toFile();
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
                .start();
        processes.add(process);
        return process;
    }

    /** Stops all members and waits for them to exit, so that their directories can be deleted. */
    void stop() {
        processes.forEach(Process::destroy);
        for (Process process : processes) {
            if (!Interrupts.awaitUninterruptibly(TimeUnit.SECONDS.toMillis(STOP_SECONDS), process::waitFor)) {
                process.destroyForcibly().onExit().join();
            }
        }
    }
}
