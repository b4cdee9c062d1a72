package dev.rafthttp.testkit;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Builds the command that runs a sidecar in a process of its own. Not thread-safe. */
public final class SidecarLauncher {
    private final List<String> arguments = new ArrayList<>(List.of("sidecar"));

    private SidecarLauncher() {}

    /** Describes a sidecar by its hexadecimal IDs. */
    public static SidecarLauncher member(String memberId, String clusterId) {
        return new SidecarLauncher().options("--member-id=" + memberId, "--cluster-id=" + clusterId);
    }

    /** Describes a sidecar by its name in {@code --initial-cluster}, from which it derives the IDs. */
    public static SidecarLauncher named(String name) {
        return new SidecarLauncher().options("--name=" + name);
    }

    /** Adds the peer URL of a member, which may be the sidecar's own. */
    public SidecarLauncher peer(String memberId, URI url) {
        return options("--peer=" + memberId + "=" + url);
    }

    /** Adds the peer URLs of the members 1, 2 and so on. */
    public SidecarLauncher peers(List<URI> urls) {
        for (int i = 0; i < urls.size(); i++) {
            peer(Integer.toHexString(i + 1), urls.get(i));
        }
        return this;
    }

    /** Sets the address of the session and the API. */
    public SidecarLauncher listenNode(URI url) {
        return options("--listen-node=" + url);
    }

    public SidecarLauncher snapshotDir(Path directory) {
        return options("--snapshot-dir=" + directory);
    }

    /** Adds command-line options. */
    public SidecarLauncher options(String... options) {
        return options(List.of(options));
    }

    /** Adds command-line options. */
    public SidecarLauncher options(List<String> options) {
        arguments.addAll(options);
        return this;
    }

    /** Returns a command that runs the sidecar from the class path; see {@link Jvm#rafthttp(List, List)}. */
    public Command fromClassPath(String... jvmOptions) {
        return Jvm.rafthttp(List.of(jvmOptions), arguments);
    }

    /** Returns a command that runs the sidecar with a {@code bin/rafthttp} script. */
    public Command fromScript(Path script) {
        return Command.of(Stream.concat(Stream.of(script), arguments.stream()).toList());
    }

    /** Returns the arguments of {@code rafthttp}, for a test that prepares the process's environment itself. */
    public List<String> arguments() {
        return List.copyOf(arguments);
    }
}
