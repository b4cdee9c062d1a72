package dev.rafthttp.cli.options;

import static dev.rafthttp.cli.options.OptionException.excludes;
import static dev.rafthttp.cli.options.OptionException.requires;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.tls.TlsFileException;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsVersion;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;

/** Peer TLS options. An option with etcd's name admits no client that etcd would reject. */
@Section("Peer TLS")
public final class PeerTlsOptions {
    public static final String CERT_FILE = "--peer-cert-file";
    public static final String TRUSTED_CA_FILE = "--peer-trusted-ca-file";

    private static final String KEY_FILE = "--peer-key-file";
    private static final String CLIENT_CERT_FILE = "--peer-client-cert-file";
    private static final String CLIENT_KEY_FILE = "--peer-client-key-file";
    private static final String CLIENT_CERT_AUTH = "--peer-client-cert-auth";
    private static final String ALLOW_UNAUTHENTICATED = "--peer-allow-unauthenticated-clients";
    private static final String ALLOWED_CN = "--peer-cert-allowed-cn";
    private static final String ALLOWED_HOSTNAME = "--peer-cert-allowed-hostname";
    private static final String MEMBER_NAME = "--peer-cert-member-name";
    private static final String CRL_FILE = "--peer-crl-file";
    private static final Pattern NOT_IN_HOSTNAME = Pattern.compile("[;|\\s\\p{Z}\\p{Cf}]");

    @Option(names = CERT_FILE, paramLabel = "FILE", description = "Path to this member's TLS certificate (PEM).")
    private @Nullable Path certFile;

    @Option(names = KEY_FILE, paramLabel = "FILE", description = "Path to this member's unencrypted TLS key (PEM).")
    private @Nullable Path keyFile;

    @Option(
            names = CLIENT_CERT_FILE,
            paramLabel = "FILE",
            description = "Path to a separate TLS certificate (PEM) for dialing peers. Default: --peer-cert-file.")
    private @Nullable Path clientCertFile;

    @Option(
            names = CLIENT_KEY_FILE,
            paramLabel = "FILE",
            description = "Path to the unencrypted key (PEM) for --peer-client-cert-file.")
    private @Nullable Path clientKeyFile;

    @Option(
            names = TRUSTED_CA_FILE,
            paramLabel = "FILE",
            description =
                    "Path to the CA bundle (PEM) used to verify peer certificates. An https listener then requires"
                            + " client certificates. Default: the JVM's trust store.")
    private @Nullable Path trustedCaFile;

    @Option(
            names = CLIENT_CERT_AUTH,
            arity = "0..1",
            fallbackValue = "true",
            description = "Require a client certificate from the trusted CA on incoming peer connections."
                    + " Default: true on an https listener with --peer-trusted-ca-file.")
    private @Nullable Boolean clientCertAuth;

    @Option(
            names = ALLOW_UNAUTHENTICATED,
            arity = "0..1",
            fallbackValue = "true",
            description =
                    "Accept clients without a certificate, so that anyone who reaches the port can act as a member."
                            + " Required by an https listener without --peer-trusted-ca-file, and by an http listener"
                            + " with a certificate and that file.")
    private boolean allowUnauthenticated;

    @Option(
            names = ALLOWED_CN,
            paramLabel = "CN,...",
            split = Converters.COMMA,
            description = "Allowed common names for peer certificates. Default: any.")
    private @Nullable List<String> allowedCns;

    @Option(
            names = ALLOWED_HOSTNAME,
            paramLabel = "HOST,...",
            split = Converters.COMMA,
            description = "Allowed hostnames or IP addresses, matched against peer certificate SANs. Default: any.")
    private @Nullable List<String> allowedHostnames;

    @Option(
            names = MEMBER_NAME,
            paramLabel = "TEMPLATE,...",
            split = Converters.COMMA,
            description = "Templates for the expected name in a member's certificate: a hostname, URI or CN=NAME."
                    + " Each template must include"
                    + " {name}, {id} or {host}. Use 'any' to disable this check. Default: {host}.")
    private @Nullable List<String> memberNames;

    @Option(
            names = CRL_FILE,
            paramLabel = "FILE",
            description = "Path to the certificate revocation list file (PEM or DER).")
    private @Nullable Path crlFile;

    @Option(
            names = "--peer-tls-min-version",
            paramLabel = "VERSION",
            defaultValue = "TLS1.2",
            description = "Minimum TLS version: TLS1.2 or TLS1.3.")
    private TlsVersion minVersion = TlsVersion.TLS_1_2;

    /** Returns true if none of the URLs uses https. */
    public static boolean arePlain(List<URI> urls) {
        return urls.stream().noneMatch(url -> url.getScheme().equals("https"));
    }

    /**
     * Validates the options and URLs, and verifies that the TLS files can be loaded.
     *
     * @param listeners the listen URLs by option. If none uses https, TLS applies only to outbound connections
     * @param dialed the peer URLs
     * @param names resolves the {@code {name}} placeholder for a member
     * @return the TLS settings, or empty if no TLS option is set
     */
    public Optional<PeerTls> settings(
            Map<String, List<URI>> listeners, List<URI> dialed, Function<MemberId, String> names) {
        checkDependencies();
        checkPlainListeners(listeners);
        boolean listensWithTls = checkListeners(listeners, dialed);
        checkClientAuthentication(listensWithTls);
        if (certFile == null && trustedCaFile == null && crlFile == null && minVersion == TlsVersion.TLS_1_2) {
            return Optional.empty();
        }
        PeerTls.Builder builder = files().minVersion(minVersion);
        if (certFile != null && allowUnauthenticated) {
            builder.allowUnauthenticatedClients();
        }
        restrict(builder, names);
        PeerTls tls = builder.build();
        checkFiles(tls);
        return Optional.of(tls);
    }

    private boolean hasClientCertAuthOption() {
        return Boolean.TRUE.equals(clientCertAuth);
    }

    private void checkDependencies() {
        requires(CERT_FILE, certFile != null, KEY_FILE, keyFile != null);
        requires(KEY_FILE, keyFile != null, CERT_FILE, certFile != null);
        requires(CLIENT_CERT_FILE, clientCertFile != null, CLIENT_KEY_FILE, clientKeyFile != null);
        requires(CLIENT_KEY_FILE, clientKeyFile != null, CLIENT_CERT_FILE, clientCertFile != null);
        requires(CLIENT_CERT_FILE, clientCertFile != null, CERT_FILE, certFile != null);
        requires(CLIENT_CERT_AUTH, hasClientCertAuthOption(), CERT_FILE, certFile != null);
        requires(CLIENT_CERT_AUTH, hasClientCertAuthOption(), TRUSTED_CA_FILE, trustedCaFile != null);
        excludes(ALLOW_UNAUTHENTICATED, allowUnauthenticated, CLIENT_CERT_AUTH, hasClientCertAuthOption());
        excludes(ALLOWED_HOSTNAME, allowedHostnames != null, ALLOWED_CN, allowedCns != null);
    }

    /** A certificate and a trusted CA ask for mutual TLS, which a listen URL with the wrong scheme must not turn off. */
    private void checkPlainListeners(Map<String, List<URI>> listeners) {
        if (certFile == null
                || trustedCaFile == null
                || allowUnauthenticated
                || hasClientCertAuthOption()
                || !listeners.values().stream().allMatch(PeerTlsOptions::arePlain)) {
            return;
        }
        String reason = "a listener without TLS cannot verify client certificates against " + TRUSTED_CA_FILE
                + "; use https, or set " + ALLOW_UNAUTHENTICATED
                + " if TLS is only for dialing https peers, as behind a TLS-terminating proxy";
        listeners.forEach((option, urls) -> checkScheme(option, urls, "https", reason));
    }

    /**
     * Checks that all listeners use the same scheme. Also rejects a certificate that would never be used, because this
     * usually means that a URL was written with http instead of https.
     *
     * @return whether the listeners use TLS
     */
    private boolean checkListeners(Map<String, List<URI>> listeners, List<URI> dialed) {
        boolean outboundOnly = !hasClientCertAuthOption()
                && !arePlain(dialed)
                && listeners.values().stream().allMatch(PeerTlsOptions::arePlain);
        boolean expectsHttps = certFile != null && !outboundOnly;
        String reason = expectsHttps
                ? "scheme must be https when " + (hasClientCertAuthOption() ? CLIENT_CERT_AUTH : CERT_FILE) + " is set"
                : "https requires " + CERT_FILE + " and " + KEY_FILE;
        listeners.forEach((option, urls) -> checkScheme(option, urls, expectsHttps ? "https" : "http", reason));
        return expectsHttps;
    }

    /** Rejects options that would let an operator believe that clients are checked when they are not, or the reverse. */
    private void checkClientAuthentication(boolean listensWithTls) {
        boolean authenticatesClients = listensWithTls && trustedCaFile != null && !allowUnauthenticated;
        // etcd ignores this value, so a copied command line must not turn authentication off.
        if (authenticatesClients && Boolean.FALSE.equals(clientCertAuth)) {
            throw OptionException.because(
                    CLIENT_CERT_AUTH,
                    false,
                    TRUSTED_CA_FILE + " requires client certificates, as in etcd; remove this option, or set "
                            + ALLOW_UNAUTHENTICATED + " to accept clients without one");
        }
        if (listensWithTls && allowUnauthenticated) {
            LoggerFactory.getLogger(PeerTlsOptions.class)
                    .warn("{} is set, so anyone who reaches the peer port can act as a member", ALLOW_UNAUTHENTICATED);
        }
        BiConsumer<String, Boolean> requiresAuthentication = (option, isSet) -> {
            excludes(option, isSet, ALLOW_UNAUTHENTICATED, allowUnauthenticated);
            requires(option, isSet, listensWithTls ? TRUSTED_CA_FILE : "an https listener", authenticatesClients);
        };
        requiresAuthentication.accept(ALLOWED_CN, allowedCns != null);
        requiresAuthentication.accept(ALLOWED_HOSTNAME, allowedHostnames != null);
        requiresAuthentication.accept(MEMBER_NAME, memberNames != null);
        requiresAuthentication.accept(CRL_FILE, crlFile != null && listensWithTls);
        if (listensWithTls && trustedCaFile == null && !allowUnauthenticated) {
            throw OptionException.missing(
                    TRUSTED_CA_FILE,
                    "without it, anyone who reaches the https peer port can act as a member; specify the cluster's CA,"
                            + " or set " + ALLOW_UNAUTHENTICATED + " to accept clients without a certificate");
        }
    }

    /** Throws {@link OptionException} if any URL does not use the given scheme. */
    public static void checkScheme(String option, List<URI> urls, String scheme, String reason) {
        for (URI url : urls) {
            if (!url.getScheme().equals(scheme)) {
                throw OptionException.because(option, url, reason);
            }
        }
    }

    private PeerTls.Builder files() {
        PeerTls.Builder builder = PeerTls.builder();
        if (certFile != null && keyFile != null) {
            builder.certificate(certFile, keyFile);
        }
        if (clientCertFile != null && clientKeyFile != null) {
            builder.clientCertificate(clientCertFile, clientKeyFile);
        }
        if (trustedCaFile != null) {
            builder.trustedCa(trustedCaFile);
        }
        if (crlFile != null) {
            builder.crl(crlFile);
        }
        return builder;
    }

    private void restrict(PeerTls.Builder builder, Function<MemberId, String> names) {
        if (allowedCns != null) {
            builder.allowedPeers(from(ALLOWED_CN, allowedCns, cns -> new AllowedPeers(cns, List.of())));
        } else if (allowedHostnames != null) {
            allowedHostnames.forEach(PeerTlsOptions::checkHostname);
            builder.allowedPeers(from(ALLOWED_HOSTNAME, allowedHostnames, hosts -> new AllowedPeers(List.of(), hosts)));
        }
        if (memberNames != null) {
            builder.binding(
                    memberNames.equals(List.of("any"))
                            ? MemberBinding.NONE
                            : from(MEMBER_NAME, memberNames, templates -> MemberBinding.byName(templates, names)));
        }
    }

    /** Rejects a list with another separator, which would be one name that matches no certificate. */
    private static void checkHostname(String name) {
        Matcher separator = NOT_IN_HOSTNAME.matcher(name);
        if (separator.find()) {
            throw OptionException.because(
                    ALLOWED_HOSTNAME,
                    name,
                    "a host name cannot contain " + LogText.character(name.codePointAt(separator.start()))
                            + "; separate the names with commas");
        }
    }

    private static <T> T from(String option, List<String> values, Function<List<String>, T> factory) {
        // A value that contains only commas yields an empty list, which must not be treated as "allow all".
        if (values.isEmpty()) {
            throw OptionException.missing("value for " + option, "specify one or more comma-separated values");
        }
        try {
            return factory.apply(values);
        } catch (IllegalArgumentException e) {
            throw OptionException.rejected(option, e);
        }
    }

    private void checkFiles(PeerTls tls) {
        try {
            JettyRaftTransport.Builder builder = TransportOptions.scratchBuilder();
            if (tls.clientCertAuth()) {
                builder.tls(tls);
            } else {
                builder.dialTls(tls);
            }
        } catch (TlsFileException e) {
            throw OptionException.rejected(optionOf(e.file()), e);
        }
    }

    private String optionOf(Path file) {
        if (file.equals(certFile)) {
            return CERT_FILE;
        }
        if (file.equals(keyFile)) {
            return KEY_FILE;
        }
        if (file.equals(clientCertFile)) {
            return CLIENT_CERT_FILE;
        }
        if (file.equals(clientKeyFile)) {
            return CLIENT_KEY_FILE;
        }
        return file.equals(trustedCaFile) ? TRUSTED_CA_FILE : CRL_FILE;
    }
}
