package dev.rafthttp.chaos;

import dev.rafthttp.testkit.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Breaks and heals running containers. Any thread. */
final class Docker {
    /** Much longer than any of these commands takes. */
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Set<String> killed = ConcurrentHashMap.newKeySet();

    /** Whether dockerd responds. Fails if docker is not installed. */
    static boolean isRunning() {
        return Command.of("docker", "info").timeout(LIMIT).run().status() == 0;
    }

    /** Kills a container with SIGKILL. */
    void kill(String container) {
        docker("kill", container);
        killed.add(container);
    }

    /** Stops a container with SIGTERM, or SIGKILL if it does not stop, and starts it again. */
    void restart(String container) {
        docker("restart", container);
    }

    void start(String container) {
        docker("start", container);
        killed.remove(container);
    }

    /** Returns the exit status of a container that has exited by itself; empty if it is running or was killed. */
    OptionalInt exitStatus(String container) {
        String status = docker("inspect", "--format", "{{if not .State.Running}}{{.State.ExitCode}}{{end}}", container);
        return status.isEmpty() || killed.contains(container)
                ? OptionalInt.empty()
                : OptionalInt.of(Integer.parseInt(status));
    }

    /** Pauses a container with SIGSTOP: the kernel still accepts connections, but nobody responds. */
    void suspend(String container) {
        docker("kill", "--signal=STOP", container);
    }

    void resume(String container) {
        docker("kill", "--signal=CONT", container);
    }

    /** Removes a container's interface to a network. Its connections are not closed. */
    void disconnect(String network, String container) {
        docker("network", "disconnect", network, container);
    }

    /** Gives a container an interface to a network. Its address may be another than before. */
    void connect(String network, String container, String alias) {
        docker("network", "connect", "--alias", alias, network, container);
    }

    /** Drops every packet that a container sends into a network. It still receives packets. */
    void muteTowards(String network, String container) {
        iptables(container, "--append", "OUTPUT", "--destination", network);
    }

    void unmuteTowards(String network, String container) {
        iptables(container, "--delete", "OUTPUT", "--destination", network);
    }

    /** Drops every packet between a container and a network. */
    void isolate(String network, String container) {
        iptables(container, "--append", "INPUT", "--source", network);
        muteTowards(network, container);
    }

    void rejoin(String network, String container) {
        iptables(container, "--delete", "INPUT", "--source", network);
        unmuteTowards(network, container);
    }

    private static void iptables(String container, String what, String chain, String match, String network) {
        String pid = docker("inspect", "--format", "{{.State.Pid}}", container);
        String subnet = docker("network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", network);
        Command.of(
                        "nsenter",
                        "--net=/proc/" + pid + "/ns/net",
                        "iptables",
                        "--wait",
                        what,
                        chain,
                        match,
                        subnet,
                        "--jump",
                        "DROP")
                .timeout(LIMIT)
                .check();
    }

    private static String docker(String... arguments) {
        List<String> command = new ArrayList<>(List.of("docker"));
        command.addAll(List.of(arguments));
        return Command.of(command).timeout(LIMIT).check().strip();
    }
}
