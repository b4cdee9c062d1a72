package dev.rafthttp.kvstore.node;

import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.MemberOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of {@code rafthttp node} as text. {@link NodeChecks} then checks them all, and reports all errors
 * together.
 */
final class NodeFlags {
    static final String NODE = "--node";
    static final String TOKEN_FILE = "--node-token-file";
    static final String TRUSTED_CA_FILE = "--node-trusted-ca-file";
    static final String DATA_DIR = "--data-dir";
    static final String LISTEN_KV = "--listen-kv";
    static final String KV_URLS = "--kv-urls";

    /** The same options as those of the sidecar. */
    @Mixin
    final MemberOptions member = new MemberOptions();

    @Mixin
    final LogOptions log = new LogOptions();

    @Option(
            names = NODE,
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:2381",
            description = "the --listen-node of this member's sidecar: http(s)://HOST:PORT or unix:/PATH"
                    + " (default http://127.0.0.1:2381)")
    String sidecar = "";

    @Option(
            names = TOKEN_FILE,
            paramLabel = "FILE",
            description = "a file with the sidecar's bearer token, if it asks for one")
    @Nullable String tokenFile;

    @Option(
            names = TRUSTED_CA_FILE,
            paramLabel = "FILE",
            description = "the CA that must have issued the sidecar's certificate, if " + NODE
                    + " is https, PEM (default: the CAs that Java trusts)")
    @Nullable String trustedCaFile;

    @Option(
            names = DATA_DIR,
            paramLabel = "DIR",
            description =
                    "the directory of this member's log, term and snapshots (default ./ID.rafthttp/data, where ID is"
                            + " this member's ID)")
    @Nullable String dataDir;

    @Option(
            names = LISTEN_KV,
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:8080",
            description = "where to serve the keys, http://HOST:PORT (default http://127.0.0.1:8080)")
    String listenKv = "";

    @Option(
            names = KV_URLS,
            paramLabel = "a=URL,…",
            description = "the URLs at which clients reach the keys of each member. A member that does not lead"
                    + " redirects writers to the leader's URL")
    @Nullable String kvUrls;
}
