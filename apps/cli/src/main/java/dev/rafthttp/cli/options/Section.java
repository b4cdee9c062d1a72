package dev.rafthttp.cli.options;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.OptionSpec;

/** A heading in the help, and the options under it. The help of every command has the sections in this order. */
enum Section {
    /** Options that only one command has. */
    OWN("Options"),
    MEMBERS(
            "Member and cluster",
            "--name",
            "--initial-cluster",
            "--initial-cluster-token",
            "--member-id",
            "--member-ids",
            "--cluster-id",
            "--peer",
            "--local",
            "--remote"),
    PEERS(
            "Peers",
            "--listen-peer-urls",
            "--peer-dialect",
            "--server-version",
            "--targets",
            "--listen-uplink",
            "--uplinks"),
    TLS(
            "TLS with peers",
            PeerTlsOptions.CERT_FILE,
            PeerTlsOptions.KEY_FILE,
            PeerTlsOptions.TRUSTED_CA_FILE,
            PeerTlsOptions.CLIENT_CERT_AUTH,
            PeerTlsOptions.ALLOWED_CN,
            PeerTlsOptions.ALLOWED_HOSTNAME,
            PeerTlsOptions.CRL_FILE,
            PeerTlsOptions.MEMBER_NAME,
            PeerTlsOptions.MIN_VERSION,
            PeerTlsOptions.MAX_VERSION,
            PeerTlsOptions.CIPHER_SUITES,
            PeerTlsOptions.RENEWAL),
    NODE(
            "Node side",
            "--listen-node",
            "--node",
            "--node-token-file",
            "--node-cert-file",
            "--node-key-file",
            "--node-tls-min-version",
            "--node-tls-max-version",
            "--node-cipher-suites",
            "--callback-url",
            "--node-trusted-ca-file"),
    KEYS("Keys", "--listen-kv", "--kv-urls"),
    FOLDERS("Folders", "--data-dir", "--snapshot-dir", "--state-dir"),
    LIMITS(
            "Limits",
            LimitOptions.MAX_MESSAGE_BYTES,
            LimitOptions.MAX_POST_BYTES,
            LimitOptions.MAX_QUEUE_BYTES,
            LimitOptions.MAX_RECEIVE_BYTES,
            LimitOptions.MAX_CONNECTIONS,
            LimitOptions.MAX_MEMBER_CONNECTIONS,
            LimitOptions.REQUEST_HEADER_TIMEOUT,
            LimitOptions.MIN_BODY_RATE,
            LimitOptions.SLOW_DELAY,
            "--max-snapshot-dir-bytes",
            LimitOptions.MAX_NODE_CONNECTIONS,
            LimitOptions.MAX_NODE_READERS,
            LimitOptions.MAX_PEERS),
    EXPERIMENTS("Experiments", "--check-safety", "--enable-faults", "--faults-script"),
    PROCESS(
            "Process",
            "--shutdown-grace",
            LogOptions.FORMAT,
            LogOptions.LEVEL,
            ConfigFile.OPTION,
            "--version",
            "--help");

    private final String heading;

    @SuppressWarnings("ImmutableEnumChecker") // List.of always makes an immutable list.
    private final List<String> options;

    Section(String heading, String... options) {
        this.heading = heading;
        this.options = List.of(options);
    }

    /** The text that lists a command's options in its help. */
    static String render(Help help) {
        StringBuilder text = new StringBuilder();
        for (Section section : values()) {
            List<OptionSpec> listed = section.of(help.commandSpec().options());
            if (!listed.isEmpty()) {
                Help.Layout layout = help.createDefaultLayout();
                layout.addOptions(listed, help.parameterLabelRenderer());
                text.append(System.lineSeparator())
                        .append(section.heading)
                        .append(':')
                        .append(System.lineSeparator())
                        .append(layout);
            }
        }
        return text.toString();
    }

    private List<OptionSpec> of(List<OptionSpec> all) {
        List<OptionSpec> own = new ArrayList<>();
        if (this == OWN) {
            Set<String> others = new HashSet<>();
            for (Section section : values()) {
                others.addAll(section.options);
            }
            all.stream()
                    .filter(option -> !others.contains(option.longestName()))
                    .forEach(own::add);
        }
        for (String name : options) {
            all.stream().filter(option -> option.longestName().equals(name)).forEach(own::add);
        }
        return own;
    }
}
