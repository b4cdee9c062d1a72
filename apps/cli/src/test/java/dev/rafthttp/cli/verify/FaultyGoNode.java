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
 * The store of examples/go-raft, built with errors in its client. The environment variable {@code FAULT} chooses one by
 * the rule that it breaks.
 */
final class FaultyGoNode {
    private static final String MODULE = "examples/go-raft";
    private static final Path CLIENT = Checkout.resolve("clients/go");
    private static final Path STORE = Checkout.resolve(MODULE).resolve("store.go");

    private static final String CHOICE = """
            package sidecar

            import "os"

            func breaks(rule string) bool { return os.Getenv("FAULT") == rule }
            """;

    /** By file: lines of the client, and what is there instead. */
    private static final Map<Path, Map<String, String>> CHANGES = Map.of(
            CLIENT.resolve("events.go"),
            Map.of(
                    "func (c *Client[M]) checkIdentity(ctx context.Context) error {\n",
                    "func (c *Client[M]) checkIdentity(ctx context.Context) error {\n"
                            + "if breaks(\"identity\") { return nil }\n",
                    "\tcase \"member-removed\":\n",
                    "\tcase \"member-removed\":\nif breaks(\"removal\") { return }\n",
                    "\tif c.events.run == \"\" {\n",
                    "if breaks(\"peers\") && c.events.run != \"\" { c.events.run = run; return }\n"
                            + "\tif c.events.run == \"\" {\n"),
            CLIENT.resolve("receive.go"),
            Map.of(
                    "\t\tlogRefusal(ctx, c.log, c.node.Step(ctx, envelope))\n",
                    "if breaks(\"order\") { go c.node.Step(ctx, envelope) } else { c.node.Step(ctx, envelope) }\n",
                    ".IsProposal {\n",
                    ".IsProposal && !breaks(\"proposals\") {\n"),
            CLIENT.resolve("client.go"),
            Map.of(
                    "\t\tif c.context.Err() != nil {\n",
                    "\t\tif c.context.Err() != nil || breaks(\"reconnect\") && what == \"messages in\" && !since.IsZero() {\n"),
            CLIENT.resolve("reports.go"),
            Map.of(
                    "r.lost[peer] = struct{}{}",
                    "if !breaks(\"unreachable\") { r.lost[peer] = struct{}{} }",
                    "snapshotsLost(modes ...mode) {\n",
                    "snapshotsLost(modes ...mode) {\nif breaks(\"snapshot\") { return }\n"),
            // So that the node is still the leader after a restart of its sidecar on a busy machine.
            STORE,
            Map.of("ElectionTick: 10,", "ElectionTick: 30,"));

    private FaultyGoNode() {}

    /** Builds the program in a folder. */
    static Path build(Path folder) throws IOException, InterruptedException {
        JsonObject replace = new JsonObject();
        replace.addProperty(
                CLIENT.resolve("choice.go").toString(),
                Files.writeString(folder.resolve("choice.go"), CHOICE).toString());
        for (Map.Entry<Path, Map<String, String>> file : CHANGES.entrySet()) {
            String source = Files.readString(file.getKey());
            for (Map.Entry<String, String> change : file.getValue().entrySet()) {
                assertThat(source).containsOnlyOnce(change.getKey());
                source = source.replace(change.getKey(), change.getValue());
            }
            Path changed = folder.resolve(file.getKey().getFileName());
            replace.addProperty(
                    file.getKey().toString(), Files.writeString(changed, source).toString());
        }
        JsonObject overlay = new JsonObject();
        overlay.add("Replace", replace);
        Path program = folder.resolve("faulty-go-raft");
        Toolchains.go(
                        MODULE,
                        "build",
                        "-overlay=" + Files.writeString(folder.resolve("overlay.json"), overlay.toString()),
                        "-o=" + program,
                        ".")
                .check();
        return program;
    }
}
