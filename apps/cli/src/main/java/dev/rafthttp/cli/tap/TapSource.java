package dev.rafthttp.cli.tap;

import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.sidecarclient.protocol.SidecarAddress;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import java.net.URI;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options for the sidecar or relay whose messages a command reads. */
public final class TapSource {
    private static final String NODE = "--node";

    @Option(
            names = NODE,
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:2381",
            description = "the --listen-node of the sidecar or relay: http(s)://HOST:PORT or unix:/PATH"
                    + " (default http://127.0.0.1:2381)")
    private String node = "";

    @Mixin
    private AccessOptions access;

    /**
     * Checks the options, after all others of the command.
     *
     * @param json whether to request JSON instead of text
     * @return a client, which the caller closes
     * @throws dev.rafthttp.admin.config.ValidationException if there is any error
     */
    public TapClient connect(boolean json, ValidationErrors errors) {
        Optional<URI> url = address(NODE, node, errors);
        Optional<TokenFile> token = access.token(errors);
        Optional<TrustedCa> trusted = access.trusted(errors);
        errors.throwIfAny();
        return new TapClient(url.orElseThrow(), token, trusted, json);
    }

    /** Reads the URL of a sidecar or relay; empty if it is invalid. */
    public static Optional<URI> address(String option, @Nullable String text, ValidationErrors errors) {
        String expected = HttpUrl.EXPECTED_OF_PEER + " or " + SidecarAddress.EXPECTED_UNIX;
        return Values.parse(option, text, TapSource::address, expected, errors);
    }

    private static URI address(String text) {
        return text.startsWith(SidecarAddress.UNIX + ":") ? SidecarAddress.unix(text) : HttpUrl.parsePeer(text);
    }
}
