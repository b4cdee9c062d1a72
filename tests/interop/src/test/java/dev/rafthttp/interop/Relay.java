package dev.rafthttp.interop;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A restartable relay process and a client for its HTTP API. */
final class Relay implements AutoCloseable {
    private static final Duration API_TIMEOUT = Duration.ofMinutes(1);

    private static final Pattern STREAM_TIMEOUT =
            Pattern.compile(": (no data|no acknowledgement|write stalled) for [0-9]+ ms");
    private static final Pattern REQUEST_TIMEOUT =
            Pattern.compile("failed to forward \\S+ to member [^:]+: .*(?i:timeout|timed out)");
    private static final Pattern WARNING = Pattern.compile("^\\S+ (WARN|ERROR) ");

    /**
     * Selects ChaCha20, which is five times faster than AES when the C2 compiler is disabled, as it is here. {@link
     * JavaMemberTlsIT} covers the default cipher suites.
     */
    private static final List<String> CHACHA = List.of(
            "-Djdk.tls.client.cipherSuites=TLS_CHACHA20_POLY1305_SHA256",
            "-Djdk.tls.server.cipherSuites=TLS_CHACHA20_POLY1305_SHA256");

    private final Host host;
    private final URI node;
    private final List<String> command;
    private final Path directory;
    private ChildProcess process;

    /** Starts a relay on the host with this JVM's class path. Its state and log are stored in the given directory. */
    Relay(Host host, URI node, List<String> options, Path directory) {
        this.host = host;
        this.node = node;
        this.directory = TestDirectories.create(directory);
        List<String> all = new ArrayList<>(List.of("relay", "--listen-node=" + node, "--state-dir=" + directory));
        // Enable debug logging, because the tests count stream and dial timeouts, which the relay logs only at that
        // level.
        all.add("--log-level=debug");
        all.add("--node-allow-unauthenticated-clients");
        all.addAll(options);
        command = Jvm.rafthttp(CHACHA, all).words();
        process = launch();
    }

    /** Waits until the relay is ready. Polls slowly because each poll starts a process that competes for CPU. */
    void awaitReady() {
        await("relay to become ready (log in " + directory + ")")
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(250))
                .ignoreExceptions()
                .until(() -> !request("GET", "/readyz", "").isEmpty());
    }

    ChildProcess process() {
        return process;
    }

    /** Returns the URL of the HTTP API. */
    URI node() {
        return node;
    }

    /** Returns the directory that contains the relay's state and log. */
    Path directory() {
        return directory;
    }

    void restart() {
        process = launch();
    }

    /**
     * Adds or updates a member.
     *
     * @param hop the JSON field for the next hop: {@code target} or {@code uplink}
     */
    void putMember(String id, String name, URI frontend, String hop, URI nextHop) {
        JsonObject member = new JsonObject();
        member.addProperty("name", name);
        member.addProperty("frontend", frontend.toString());
        member.addProperty(hop, nextHop.toString());
        request("PUT", "/v1/members/" + id, member.toString());
    }

    void deleteMember(String id) {
        request("DELETE", "/v1/members/" + id, "");
    }

    JsonObject status() {
        return JsonParser.parseString(request("GET", "/v1/status", "")).getAsJsonObject();
    }

    /** Replaces the fault rules with the given JSON rules. Passing no rules clears all faults. */
    void setFaults(String... rules) {
        request("PUT", "/v1/faults", "{\"seed\":1,\"rules\":[" + String.join(",", rules) + "]}");
    }

    /** Returns the total number of faults injected by the current rules. */
    long faultsInjected() {
        return hits().stream().mapToLong(hits -> hits).sum();
    }

    /** Returns the number of faults injected by each rule. */
    List<Long> hits() {
        return JsonParser.parseString(request("GET", "/v1/faults", ""))
                .getAsJsonObject()
                .getAsJsonArray("rules")
                .asList()
                .stream()
                .map(rule -> rule.getAsJsonObject().get("applied").getAsLong())
                .toList();
    }

    /** Returns the number of lines in the relay's log that report a stream timeout. */
    long streamTimeouts() {
        return logged(STREAM_TIMEOUT);
    }

    /** Returns the number of log lines that match the pattern. */
    long logged(Pattern pattern) {
        return linesWith(pattern).size();
    }

    /** Returns the number of forwarded requests that timed out, according to the relay's log. */
    long requestTimeouts() {
        return logged(REQUEST_TIMEOUT);
    }

    /** Returns the most recent warnings and errors for use in failure messages, because CI discards the log files. */
    String lastWarnings() {
        List<String> warnings = linesWith(WARNING);
        return directory.getFileName() + ":\n"
                + String.join("\n", warnings.subList(Math.max(0, warnings.size() - 8), warnings.size()));
    }

    private List<String> linesWith(Pattern pattern) {
        try (Stream<String> lines = Files.lines(directory.resolve("log"))) {
            return lines.filter(pattern.asPredicate()).toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read relay log in " + directory, e);
        }
    }

    /** Returns the Raft safety report for all messages since the relay started. */
    JsonObject safety() {
        return JsonParser.parseString(request("GET", "/v1/safety", "")).getAsJsonObject();
    }

    /** Returns the outbound streams that are not attached, formatted as {@code PROXY -> PEER LANE}. */
    List<String> detachedStreams() {
        List<String> detached = new ArrayList<>();
        for (JsonElement proxy : status().getAsJsonArray("proxies")) {
            JsonObject member = proxy.getAsJsonObject();
            for (JsonElement each : member.getAsJsonArray("peers")) {
                JsonObject peer = each.getAsJsonObject();
                for (String lane : List.of("msgapp", "message")) {
                    if (!peer.getAsJsonObject("lanes")
                            .getAsJsonObject(lane)
                            .get("attached")
                            .getAsBoolean()) {
                        detached.add(member.get("member").getAsString() + " -> "
                                + peer.get("id").getAsString() + " " + lane);
                    }
                }
            }
        }
        return detached;
    }

    @Override
    public void close() {
        process.close();
    }

    private ChildProcess launch() {
        return host.start(command, directory.resolve("log"));
    }

    /** Sends a request by running bash on the relay's host, because the API listens only on the loopback interface. */
    private String request(String method, String path, String body) {
        String script = "exec 3<>/dev/tcp/$0/$1; printf '%s' \"$2\" >&3; cat <&3";
        String request = "%s %s HTTP/1.0\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(method, path, node.getAuthority(), body.length(), body);
        List<String> all = new ArrayList<>(host.prefix());
        all.addAll(List.of("bash", "-c", script, node.getHost(), Integer.toString(node.getPort()), request));
        String[] response = Command.of(all).timeout(API_TIMEOUT).check().split("\r\n\r\n", 2);
        if (!response[0].matches("(?s)HTTP/1\\.[01] 2\\d\\d .*")) {
            throw new IllegalStateException(method + " " + path + " " + body + " failed at " + node + " on "
                    + host.name() + ": " + String.join(" ", response));
        }
        return response[1];
    }
}
