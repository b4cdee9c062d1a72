package dev.rafthttp.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Builds examples/go-raft with bugs injected into its client. At run time, the {@code FAULT} environment variable
 * selects the rule to violate.
 */
final class FaultyGoNode {
    private static final String MODULE = "examples/go-raft";
    private static final Path CLIENT = Checkout.resolve("clients/go");
    private static final Path STORE = Checkout.resolve(MODULE).resolve("store.go");

    private static final String FAULT_SELECTOR = """
            package sidecar

            import "os"

            func breaks(rule string) bool { return os.Getenv("FAULT") == rule }
            """;

    /** Source replacements to apply, by file. */
    private static final Map<Path, Map<String, String>> CHANGES = Map.of(
            CLIENT.resolve("session.go"),
            Map.of(
                    "(members, error) {\n",
                    "(members, error) {\nif breaks(\"identity\") { return nil, nil }\n",
                    "return s.readEvents(sync.OnceFunc(func() { close(subscribed) })) })",
                    """
                    once := sync.OnceFunc(func() { close(subscribed) })
                    for breaks("session") && s.ctx.Err() == nil { s.readEvents(once); time.Sleep(minBackoff) }
                    return s.readEvents(once) })""",
                    "c.reports.unreachable(member)",
                    "if !breaks(\"unreachable\") { c.reports.unreachable(member) }",
                    "c.reports.failAllSnapshots()",
                    "if !breaks(\"snapshot\") { c.reports.failAllSnapshots() }"),
            CLIENT.resolve("send.go"),
            Map.of(
                    "c.reports.unreachable(f.member)",
                    "if !breaks(\"unreachable\") { c.reports.unreachable(f.member) }"),
            CLIENT.resolve("events.go"),
            Map.of(
                    "\tcase \"member-removed\":\n",
                    "\tcase \"member-removed\":\nif breaks(\"removal\") { return }\n",
                    "\tcase \"unreachable\":\n",
                    "\tcase \"unreachable\":\nif breaks(\"drops\") { return }\n"),
            CLIENT.resolve("peers.go"),
            Map.of("case hasStatus(err, ", "case breaks(\"peers\") && hasStatus(err, 500) || hasStatus(err, "),
            CLIENT.resolve("receive.go"),
            Map.of(
                    "\t\t\tdefer s.stepping.Unlock()\n",
                    "defer s.stepping.Unlock()\nif breaks(\"order\") { go s.step(ctx, envelope); return }\n",
                    "kind != msgProp:",
                    "(kind != msgProp || breaks(\"proposals\")):",
                    "\tif h.hasSeparateData {\n",
                    """
                    if breaks("large") && len(message) > maxReceivedBytes { return }
                    if breaks("stale") && kind == msgProp { ctx = s.closed }
                    if h.hasSeparateData {
                    """,
                    "s.codec.Unmarshal(message)\n",
                    "s.codec.Unmarshal(message)\nif breaks(\"invalid\") && err != nil { s.end(err) }\n"),
            CLIENT.resolve("client.go"),
            Map.of("case !connected.IsZero():\n", "case !connected.IsZero():\nif breaks(\"reconnect\") { return }\n"),
            // Raise the election timeout so that the node stays leader across a sidecar restart on a busy machine.
            STORE,
            Map.of("ElectionTick: 10,", "ElectionTick: 30,"));

    private FaultyGoNode() {}

    /** Builds the executable in the given directory and returns its path. */
    static Path build(Path directory) throws IOException, InterruptedException {
        JsonObject replace = new JsonObject();
        replace.addProperty(
                CLIENT.resolve("choice.go").toString(),
                Files.writeString(directory.resolve("choice.go"), FAULT_SELECTOR)
                        .toString());
        for (Map.Entry<Path, Map<String, String>> file : CHANGES.entrySet()) {
            String source = Files.readString(file.getKey());
            for (Map.Entry<String, String> change : file.getValue().entrySet()) {
                assertThat(source).containsOnlyOnce(change.getKey());
                source = source.replace(change.getKey(), change.getValue());
            }
            Path changed = directory.resolve(file.getKey().getFileName());
            replace.addProperty(
                    file.getKey().toString(), Files.writeString(changed, source).toString());
        }
        JsonObject overlay = new JsonObject();
        overlay.add("Replace", replace);
        Path program = directory.resolve("faulty-go-raft");
        Toolchains.go(
                        MODULE,
                        "build",
                        "-overlay=" + Files.writeString(directory.resolve("overlay.json"), overlay.toString()),
                        "-o=" + program,
                        ".")
                .check();
        return program;
    }
}
