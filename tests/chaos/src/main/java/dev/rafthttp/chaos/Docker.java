package dev.rafthttp.chaos;

import dev.rafthttp.testkit.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Injects and repairs faults in running containers. Not thread-safe. */
final class Docker {
    static final String HELPER_IMAGE = "rafthttp-helper";
    static final String BUILD_NOTE = ", which may take minutes after a change; BUILD_IMAGES=false skips this";

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);
    private static final int LOG_LINES = 20;
    private static final String STOPPED = "false ";
    private static final String DROP = "--jump DROP";

    private final Set<String> killed = new HashSet<>();
    private final String helper;

    /** @param helper a unique name for the helper container */
    Docker(String helper) {
        this.helper = helper;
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

    /** Returns when a container was last started. */
    String startTime(String container) {
        return docker("inspect", "--format", "{{.State.StartedAt}}", container);
    }

    /**
     * Returns whether to build the project's images. Otherwise the tests could pass on one from before the last change.
     * Docker's cache makes a build quick if the sources are unchanged.
     */
    static boolean buildsImages() {
        return !"false".equals(System.getenv("BUILD_IMAGES"));
    }

    /** Builds one of the project's images from a directory, unless the user builds them. */
    static void build(String image, Path directory, Consumer<String> progress) {
        if (buildsImages()) {
            progress.accept("building the image " + image + BUILD_NOTE);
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

    /** Fails unless a helper container can add a firewall rule. Uses a network namespace of its own. */
    static void checkIptables() {
        docker(
                List.of("run", "--rm", "--network=none", "--cap-add=NET_ADMIN", HELPER_IMAGE),
                List.of("iptables", "--append", "OUTPUT", "--jump", "DROP"));
    }

    /** Drops all outbound packets from a container to a network. Inbound packets are unaffected. */
    void dropOutbound(String network, String container) {
        iptables(network, container, DROP, "--append OUTPUT --destination");
    }

    void restoreOutbound(String network, String container) {
        iptables(network, container, DROP, "--delete OUTPUT --destination");
    }

    /** Drops every packet between a container and a network. */
    void isolate(String network, String container) {
        iptables(network, container, DROP, "--append INPUT --source", "--append OUTPUT --destination");
    }

    void rejoin(String network, String container) {
        iptables(network, container, DROP, "--delete INPUT --source", "--delete OUTPUT --destination");
    }

    /** Resets new and established connections from a network to one port of a container. */
    void rejectInbound(String network, String container, int port) {
        iptables(network, container, resetAt(port), "--append INPUT --source");
    }

    void acceptInbound(String network, String container, int port) {
        iptables(network, container, resetAt(port), "--delete INPUT --source");
    }

    private static String resetAt(int port) {
        return "--protocol tcp --destination-port " + port + " --jump REJECT --reject-with tcp-reset";
    }

    /** Returns the bytes that a running container has received from its networks since it started. */
    long receivedBytes(String container) {
        return docker("exec", container, "sh", "-c", "cat /sys/class/net/eth*/statistics/rx_bytes")
                .lines()
                .mapToLong(Long::parseLong)
                .sum();
    }

    /**
     * Sends a GET request to the API of a member's sidecar or relay, which is not published on the host.
     *
     * @param address the options with which curl reaches that API
     */
    Http.Response get(Member member, List<String> address, String path) {
        List<String> curl = new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*", "--write-out", " %{http_code}"));
        curl.addAll(address);
        curl.add("http://127.0.0.1:2381" + path);
        String output = runHelper(member.sidecar(), "--volumes-from=" + member.sidecar(), curl);
        int status = output.lastIndexOf(' ') + 1;
        return new Http.Response(
                member.name(), "GET " + path, Integer.parseInt(output.substring(status)), output.substring(0, status));
    }

    /**
     * @param action the arguments that follow the network's subnet in every rule
     * @param rules the arguments of each rule, up to that subnet
     */
    private void iptables(String network, String container, String action, String... rules) {
        String subnet = docker("network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", network);
        String script = Stream.of(rules)
                .map(rule -> "iptables --wait " + rule + " " + subnet + " " + action)
                .collect(Collectors.joining(" && "));
        runHelper(container, "--cap-add=NET_ADMIN", List.of("sh", "-c", script));
    }

    /** Runs a command of the helper image in a container's network namespace, and returns its output. */
    private String runHelper(String container, String option, List<String> command) {
        return docker(
                List.of("run", "--rm", "--name=" + helper, "--network=container:" + container, option, HELPER_IMAGE),
                command);
    }

    /** Returns the command that removes the helper container, which remains if {@code docker run} is killed. */
    List<String> removeHelperCommand() {
        return List.of("docker", "rm", "--force", helper);
    }

    private static String docker(String... arguments) {
        return docker(List.of(arguments), List.of());
    }

    private static String docker(List<String> arguments, List<String> operands) {
        List<String> command = new ArrayList<>(List.of("docker"));
        command.addAll(arguments);
        command.addAll(operands);
        return Shutdown.guard(Command.of(command).timeout(TIMEOUT)::check).strip();
    }
}
