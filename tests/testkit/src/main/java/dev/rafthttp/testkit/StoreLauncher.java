package dev.rafthttp.testkit;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the command that runs a node of an example store. The stores in Go, Rust and Python have the same options.
 *
 * @param id the member ID, in hexadecimal
 * @param data the node's data directory
 * @param clientUrl the address of the store's API
 */
public record StoreLauncher(String id, Path data, URI clientUrl) {
    /** The cluster ID of the nodes, which their sidecars must share. */
    public static final String CLUSTER_ID = "1";

    /**
     * Returns the command.
     *
     * @param transport the sidecar's URL, or the name of a transport that is built into the program
     * @param members comma-separated {@code ID=URL} pairs
     */
    public Command command(Path program, String transport, String members, List<String> options) {
        List<String> words = new ArrayList<>(List.of(
                program.toString(),
                "--id=" + id,
                "--cluster=" + CLUSTER_ID,
                "--node=" + transport,
                "--members=" + members,
                "--data=" + data,
                "--listen=" + clientUrl.getAuthority()));
        words.addAll(options);
        return Command.of(words);
    }
}
