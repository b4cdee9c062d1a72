package dev.rafthttp.interop;

import dev.rafthttp.testkit.ChildProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A real etcd process that can be killed, suspended and restarted with the same data directory. */
final class EtcdMember implements AutoCloseable {
    private final Path directory;
    private final List<String> flags;
    private EtcdRelease release;
    private MemberUrls urls;
    private ChildProcess process;

    /**
     * Starts the member.
     *
     * @param bootstrap the {@code --initial-cluster*} flags
     */
    EtcdMember(EtcdRelease release, MemberUrls urls, Path directory, List<String> bootstrap, List<String> extra) {
        this.release = release;
        this.urls = urls;
        this.directory = directory;
        flags = Stream.concat(bootstrap.stream(), extra.stream()).toList();
        process = launch();
    }

    EtcdRelease release() {
        return release;
    }

    MemberUrls urls() {
        return urls;
    }

    String name() {
        return urls.name();
    }

    Path log() {
        return directory.resolve("log");
    }

    ChildProcess process() {
        return process;
    }

    /** Restarts the stopped member with its existing data directory and log file. */
    void restart() {
        if (process.isAlive()) {
            throw new IllegalStateException("cannot restart member " + name() + " while it is running: " + process);
        }
        process = launch();
    }

    /** Restarts the stopped member with a different etcd release. */
    void restartWith(EtcdRelease other) {
        release = other;
        restart();
    }

    /** Records a new advertised peer URL without restarting the process. */
    void advertise(URI frontend) {
        urls = urls.withFrontend(frontend);
    }

    /** Sets the URLs to use on the next start. */
    void relocate(MemberUrls moved) {
        urls = moved;
    }

    /** Restarts the stopped member with new URLs. The caller must update the cluster's member list first. */
    void restartAt(MemberUrls moved) {
        urls = moved;
        restart();
    }

    @Override
    public void close() {
        process.close();
    }

    private ChildProcess launch() {
        List<String> command = new ArrayList<>(List.of(
                release.etcd(),
                "--name=" + urls.name(),
                "--data-dir=" + directory.resolve("data"),
                "--logger=zap",
                "--log-outputs=" + log(),
                "--listen-peer-urls=" + urls.real(),
                "--initial-advertise-peer-urls=" + urls.frontend(),
                "--listen-client-urls=" + urls.client(),
                "--advertise-client-urls=" + urls.client()));
        command.addAll(flags);
        command.addAll(release.flags());
        return urls.host().start(command, directory.resolve("output"));
    }
}
