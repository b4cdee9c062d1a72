package dev.rafthttp.cli.tap;

import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which a command and the HTTP API that it asks know each other. */
public final class AccessOptions {
    private static final String TOKEN_FILE = "--node-token-file";
    private static final String TRUSTED_CA_FILE = "--node-trusted-ca-file";

    @Option(names = TOKEN_FILE, paramLabel = "FILE", description = "a file with the bearer token, if one is required")
    private @Nullable String tokenFile;

    @Option(
            names = TRUSTED_CA_FILE,
            paramLabel = "FILE",
            description =
                    "the CA that must have issued the certificate at an https URL, PEM (default: the CAs that Java"
                            + " trusts)")
    private @Nullable String trustedCaFile;

    /** The token; empty if none is given, or if it is invalid. */
    public Optional<TokenFile> token(ValidationErrors errors) {
        return Values.token(TOKEN_FILE, tokenFile, errors);
    }

    /** The CA; empty if none is given, or if it is invalid. */
    public Optional<TrustedCa> trusted(ValidationErrors errors) {
        return Values.trustedCa(TRUSTED_CA_FILE, trustedCaFile, errors);
    }
}
