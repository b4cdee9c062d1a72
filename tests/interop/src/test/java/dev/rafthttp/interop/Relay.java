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

/** A relay in a JVM of its own, which can be killed and started again, and its HTTP API. */
final class Relay implements AutoCloseable {
    private static final Duration API_LIMIT = Duration.ofMinutes(1);

    private static final Pattern SILENCE = Pattern.compile(": no (byte|acknowledgement) for [0-9]+ ms");
    private static final Pattern LATE_REQUEST = Pattern.compile("no response to .* is closed: .*(?i:timeout)");
    private static final Pattern WARNING = Pattern.compile("^\\S+ (WARN|ERROR) ");

    /**
     * Only Java's second compiler uses the processor's instructions for AES. Without it, ChaCha20 is five times as fast.
     * {@link JavaMemberTlsIT} has the default suites.
     */
    private static final List<String> CHACHA = List.of(
            "-Djdk.tls.client.cipherSuites=TLS_CHACHA20_POLY1305_SHA256",
            "-Djdk.tls.server.cipherSuites=TLS_CHACHA20_POLY1305_SHA256");

    private final Host host;
    private final URI node;
    private final List<String> command;
    private final Path folder;
    private ChildProcess process;

    /** Starts it on the host, on this JVM's class path; its folder keeps its state and its log. */
    Relay(Host host, URI node, List<String> options, Path folder) {
        this.host = host;
        this.node = node;
        this.folder = Folders.made(folder);
        List<String> all = new ArrayList<>(List.of("relay", "--listen-node=" + node, "--state-dir=" + folder));
        all.addAll(options);
        command = Jvm.rafthttp(CHACHA, all).words();
        process = launch();
    }

    /** Waits until it listens everywhere. Each look starts a process, which takes time from the JVM that is starting. */
    void awaitReady() {
        await("readiness of the relay whose log is in " + folder)
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(250))
                .ignoreExceptions()
                .until(() -> !request("GET", "/readyz", "").isEmpty());
    }

    ChildProcess process() {
        return process;
    }

    /** Where its HTTP API is. */
    URI node() {
        return node;
    }

    /** Has its state and its log. */
    Path folder() {
        return folder;
    }

    void restart() {
        process = launch();
    }

    /**
     * Tells it of a member, or where one is now.
     *
     * @param hop what the next hop is: target or uplink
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

    /** Makes faults from now on, by these rules in JSON; none: ends all faults. */
    void makeFaults(String... rules) {
        request("PUT", "/v1/faults", "{\"seed\":1,\"rules\":[" + String.join(",", rules) + "]}");
    }

    /** How many messages all rules have hit. */
    long faultsMade() {
        return hits().stream().mapToLong(hits -> hits).sum();
    }

    /** How many messages each rule has hit. */
    List<Long> hits() {
        return JsonParser.parseString(request("GET", "/v1/faults", ""))
                .getAsJsonObject()
                .getAsJsonArray("rules")
                .asList()
                .stream()
                .map(rule -> rule.getAsJsonObject().get("applied").getAsLong())
                .toList();
    }

    /** How many streams it has cut because nothing came for a while, as its log says. */
    long silentStreams() {
        return logged(SILENCE);
    }

    /** How many lines of its log have this pattern. */
    long logged(Pattern pattern) {
        return linesWith(pattern).size();
    }

    /** The requests that it has given up because the next hop was late, or the relay itself was. */
    long lateRequests() {
        return logged(LATE_REQUEST);
    }

    /** Its last warnings and errors, for the message of a test that fails: CI keeps no folder. */
    String lastWarnings() {
        List<String> warnings = linesWith(WARNING);
        return folder.getFileName() + ":\n"
                + String.join("\n", warnings.subList(Math.max(0, warnings.size() - 8), warnings.size()));
    }

    private List<String> linesWith(Pattern pattern) {
        try (Stream<String> lines = Files.lines(folder.resolve("log"))) {
            return lines.filter(pattern.asPredicate()).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** What it has found of Raft's safety in the messages since it was started. */
    JsonObject safety() {
        return JsonParser.parseString(request("GET", "/v1/safety", "")).getAsJsonObject();
    }

    /** Which streams of members it has nobody to give to, as {@code PROXY -> PEER LANE}. */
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
        return host.start(command, folder.resolve("log"));
    }

    /** By bash, which can be started on the relay's host; the API listens at that host's loopback alone. */
    private String request(String method, String path, String body) {
        String script = "exec 3<>/dev/tcp/$0/$1; printf '%s' \"$2\" >&3; cat <&3";
        String request = "%s %s HTTP/1.0\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(method, path, node.getAuthority(), body.length(), body);
        List<String> all = new ArrayList<>(host.prefix());
        all.addAll(List.of("bash", "-c", script, node.getHost(), Integer.toString(node.getPort()), request));
        String[] response = Command.of(all).timeout(API_LIMIT).check().split("\r\n\r\n", 2);
        if (!response[0].matches("(?s)HTTP/1\\.[01] 2\\d\\d .*")) {
            throw new IllegalStateException(method + " " + path + " " + body + " at " + node + " of " + host.name()
                    + ": " + String.join(" ", response));
        }
        return response[1];
    }
}
