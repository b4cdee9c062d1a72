package dev.rafthttp.system.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Builds examples/etcd-raft with bugs injected into its client. At run time, the {@code FAULT} environment variable
 * selects the rule to violate.
 */
final class FaultyGoNode {
    private static final String MODULE = "examples/etcd-raft";
    private static final Path CLIENT = Checkout.resolve("clients/go");
    private static final Path STORE = Checkout.resolve(MODULE).resolve("store.go");

    private static final String FAULT_SELECTOR = """
            package sidecar

            import "os"

            func Breaks(rule string) bool { return os.Getenv("FAULT") == rule }
            """;

    /** Source replacements to apply, by file. */
    private static final Map<Path, Map<String, String>> CHANGES = Map.of(
            CLIENT.resolve("session.go"),
            Map.of(
                    "\tswitch kind {\n",
                    "switch kind {\ncase 0:\nif Breaks(\"unknown\") { return errors.New(\"unknown frame\") }\n",
                    "s.enqueueControl(pingFrame)",
                    "if !Breaks(\"ping\") { s.enqueueControl(pingFrame) }",
                    "c.session = s //",
                    "if Breaks(\"reconnect\") && c.maxMessage > 0 { c.membership = membership{} }\nc.session = s //",
                    "go s.receiveSnapshot(id, snapshot)",
                    "if Breaks(\"fetch\") { s.receiveSnapshot(id, snapshot) } else { go s.receiveSnapshot(id, snapshot) }",
                    "case toNodeLoss:\n",
                    "case toNodeLoss:\nif Breaks(\"loss\") { return nil }\n",
                    "s.recipients[m.Member] = true",
                    "if !Breaks(\"unreachable\") { s.recipients[m.Member] = true }"),
            CLIENT.resolve("conn.go"),
            Map.of(
                    "for range silenceTimeout / pingInterval {",
                    "for i := time.Duration(0); i < silenceTimeout / pingInterval || Breaks(\"timeout\"); i++ {"),
            CLIENT.resolve("client.go"),
            Map.of(
                    "\t\tif s == nil {\n",
                    "if s == nil {\nif Breaks(\"unreachable\") { continue }\n",
                    "case errors.Is(err, ErrRemoved),",
                    "case errors.Is(err, ErrRemoved) && !Breaks(\"removal\"),"),
            CLIENT.resolve("adapter/adapter.go"),
            Map.of(
                    "\tif kind := h.codec.Type(e.Message);",
                    """
                    if sidecar.Breaks("order") && h.codec.Type(e.Message) == msgApp { go h.node.Step(ctx, e); return nil }
                    if sidecar.Breaks("stale") { ctx = context.Background() }
                    if kind := h.codec.Type(e.Message);""",
                    "kind == msgProp &&",
                    "kind == msgProp && !sidecar.Breaks(\"proposals\") &&",
                    "c.h.node.ReportSnapshot(e, err)",
                    "if err == nil || !sidecar.Breaks(\"snapshot\") { c.h.node.ReportSnapshot(e, err) }"),
            // Raise the election timeout so that the node stays leader across a new session on a busy machine.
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
        Path program = directory.resolve("faulty-etcd-raft");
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
