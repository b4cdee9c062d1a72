package dev.rafthttp.chaos;

import dev.rafthttp.testkit.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Injects and repairs faults in running containers. Thread-safe. */
final class Docker {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);
    private static final int LOG_LINES = 20;
    private static final String STOPPED = "false ";

    private final Set<String> killed = ConcurrentHashMap.newKeySet();

    /** Returns whether dockerd is reachable. Throws if Docker is not installed. */
    static boolean isRunning() {
        return Command.of("docker", "info").timeout(TIMEOUT).run().status() == 0;
    }

    /** Kills containers with SIGKILL, in parallel, and waits until all have exited. */
    void kill(String... containers) {
        docker(List.of("kill"), List.of(containers));
        killed.addAll(List.of(containers));
    }

    /** Restarts a container. Docker sends SIGTERM, then SIGKILL after a grace period. */
    void restart(String container) {
        docker("restart", container);
    }

    void start(String container) {
        docker("start", container);
        killed.remove(container);
    }

    /** Overrides a container's restart policy, which would hide its crashes. */
    void disableRestarts(String container) {
        docker("update", "--restart=no", container);
    }

    /** Returns the exit status of each container that has stopped, unless {@link #kill} stopped it. */
    Map<String, Integer> exitStatuses(List<String> containers) {
        List<String> states = docker(
                        List.of("inspect", "--format", "{{.State.Running}} {{.State.ExitCode}}"), containers)
                .lines()
                .toList();
        Map<String, Integer> statuses = new LinkedHashMap<>();
        for (int i = 0; i < containers.size(); i++) {
            if (states.get(i).startsWith(STOPPED) && !killed.contains(containers.get(i))) {
                statuses.put(containers.get(i), Integer.parseInt(states.get(i).substring(STOPPED.length())));
            }
        }
        return statuses;
    }

    /** Returns all that a container has written. */
    String log(String container) {
        return Command.of("docker", "logs", container).timeout(TIMEOUT).run().output();
    }

    /** Returns the last lines that a container has written. */
    String endOfLog(String container) {
        return Command.of("docker", "logs", "--tail", LOG_LINES, container)
                .timeout(TIMEOUT)
                .run()
                .output()
                .strip();
    }

    /** Describes a container's image and command. */
    String describe(String container) {
        return docker("inspect", "--format", "{{.Config.Image}} ({{slice .Image 7 19}}), running {{.Path}}", container);
    }

    /** Builds an image from a directory, unless it exists. */
    static void buildIfMissing(String image, Path directory, Consumer<String> progress) {
        if (Command.of("docker", "image", "inspect", image)
                        .timeout(TIMEOUT)
                        .run()
                        .status()
                != 0) {
            progress.accept("building the image " + image + ", which takes several minutes");
            Command.of("docker", "build", "--tag", image, directory)
                    .timeout(BUILD_TIMEOUT)
                    .check();
        }
    }

    /** Freezes all processes of a container. The kernel continues to accept connections. */
    void suspend(String container) {
        docker("pause", container);
    }

    void resume(String container) {
        docker("unpause", container);
    }

    /** Detaches a container from a network without closing its connections. */
    void disconnect(String network, String container) {
        docker("network", "disconnect", network, container);
    }

    /** Attaches a container to a network. Its IP address may change. */
    void connect(String network, String container, String alias) {
        docker("network", "connect", "--alias", alias, network, container);
    }

    /** Drops all outbound packets from a container to a network. Inbound packets are unaffected. */
    void dropOutbound(String network, String container) {
        iptables(container, "--append", "OUTPUT", "--destination", network);
    }

    void restoreOutbound(String network, String container) {
        iptables(container, "--delete", "OUTPUT", "--destination", network);
    }

    /** Drops every packet between a container and a network. */
    void isolate(String network, String container) {
        iptables(container, "--append", "INPUT", "--source", network);
        dropOutbound(network, container);
    }

    void rejoin(String network, String container) {
        iptables(container, "--delete", "INPUT", "--source", network);
        restoreOutbound(network, container);
    }

    /** Returns the bytes that a running container has received from its networks since it started. */
    long receivedBytes(String container) {
        return docker("exec", container, "sh", "-c", "cat /sys/class/net/eth*/statistics/rx_bytes")
                .lines()
                .mapToLong(Long::parseLong)
                .sum();
    }

    private static void iptables(String container, String operation, String chain, String match, String network) {
        String pid = docker("inspect", "--format", "{{.State.Pid}}", container);
        String subnet = docker("network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", network);
        Command.of(
                        "nsenter",
                        "--net=/proc/" + pid + "/ns/net",
                        "iptables",
                        "--wait",
                        operation,
                        chain,
                        match,
                        subnet,
                        "--jump",
                        "DROP")
                .timeout(TIMEOUT)
                .check();
    }

    private static String docker(String... arguments) {
        return docker(List.of(arguments), List.of());
    }

    private static String docker(List<String> arguments, List<String> operands) {
        List<String> command = new ArrayList<>(List.of("docker"));
        command.addAll(arguments);
        command.addAll(operands);
        return Command.of(command).timeout(TIMEOUT).check().strip();
    }
}
