package dev.rafthttp.cli.options;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.internal.tls.TlsFile;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsValidationError;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsProtocol;
import dev.rafthttp.tls.TlsVersion;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for TLS between members. They are those of etcd. */
public final class PeerTlsOptions {
    static final String CERT_FILE = "--peer-cert-file";
    static final String KEY_FILE = "--peer-key-file";
    static final String TRUSTED_CA_FILE = "--peer-trusted-ca-file";
    static final String CLIENT_CERT_AUTH = "--peer-client-cert-auth";
    static final String ALLOWED_CN = "--peer-cert-allowed-cn";
    static final String ALLOWED_HOSTNAME = "--peer-cert-allowed-hostname";
    static final String CRL_FILE = "--peer-crl-file";
    static final String MEMBER_NAME = "--peer-cert-member-name";
    static final String MIN_VERSION = "--peer-tls-min-version";
    static final String MAX_VERSION = "--peer-tls-max-version";
    static final String CIPHER_SUITES = "--peer-cipher-suites";
    static final String RENEWAL = "--peer-tls-renewal";

    /** Instead of names: every certificate speaks for every member. */
    private static final String ANY = "any";

    @Option(
            names = CERT_FILE,
            paramLabel = "FILE",
            description = "this member's certificate, PEM, which it shows to peers (default: no TLS)")
    public @Nullable String certFile;

    @Option(names = KEY_FILE, paramLabel = "FILE", description = "the certificate's private key, PEM, not encrypted")
    public @Nullable String keyFile;

    @Option(
            names = TRUSTED_CA_FILE,
            paramLabel = "FILE",
            description =
                    "the CA that must have issued the peers' certificates, PEM (default: the CAs that Java trusts)")
    public @Nullable String trustedCaFile;

    @Option(
            names = CLIENT_CERT_AUTH,
            paramLabel = "true|false",
            arity = "0..1",
            fallbackValue = "true",
            description = "a peer that dials must also have a certificate of that CA (default false)")
    public @Nullable String clientCertAuth;

    @Option(
            names = ALLOWED_CN,
            paramLabel = "CN,…",
            description = "with " + CLIENT_CERT_AUTH
                    + ", a peer's certificate must have one of these CNs (default: any of that CA)")
    public @Nullable String allowedCn;

    @Option(
            names = ALLOWED_HOSTNAME,
            paramLabel = "HOST,…",
            description = "instead of " + ALLOWED_CN
                    + ", a peer's certificate must name one of these hosts or IP addresses as a SAN")
    public @Nullable String allowedHostname;

    @Option(
            names = CRL_FILE,
            paramLabel = "FILE",
            description = "the certificates that those CAs have revoked: CRLs, PEM or DER (default: none)")
    public @Nullable String crlFile;

    @Option(
            names = MEMBER_NAME,
            paramLabel = "NAME,…",
            description = "with " + CLIENT_CERT_AUTH
                    + ", the name that a member's certificate must have: a host, CN=… or a URI, with {name},"
                    + " {id} or {host} in it; any: a certificate speaks for every member (default {host},"
                    + " the host in the member's URL)")
    public @Nullable String memberName;

    @Option(
            names = MIN_VERSION,
            paramLabel = "VERSION",
            description = "the oldest version of TLS to speak, TLS1.2 or TLS1.3 (default TLS1.2)")
    public @Nullable String minVersion;

    @Option(
            names = MAX_VERSION,
            paramLabel = "VERSION",
            description = "the newest version of TLS to speak, TLS1.2 or TLS1.3 (default TLS1.3)")
    public @Nullable String maxVersion;

    @Option(
            names = CIPHER_SUITES,
            paramLabel = "SUITE,…",
            description = "the cipher suites of TLS1.2, the preferred one first; TLS1.3 has its own (default: all that"
                    + " are safe)")
    public @Nullable String cipherSuites;

    @Option(
            names = RENEWAL,
            paramLabel = "TIME",
            description =
                    "when certificates, CAs or CRLs have changed, streams to peers are opened again within this time"
                            + " (default 1m)")
    public @Nullable String renewal;

    /**
     * Reads the files, and checks that these options agree with each other and with the URLs. Adds what is wrong to the
     * errors.
     *
     * @param listeners the URLs to listen at, by the option that gives them. Either all of them are https, or none
     * @param dialsHttps whether a URL that is dialled is https
     * @param names the names that people give to a member; asked whenever a certificate is compared
     * @return empty if TLS is not used, or something is wrong
     */
    public Optional<PeerTls> check(
            Map<String, List<URI>> listeners,
            boolean dialsHttps,
            Function<MemberId, String> names,
            ValidationErrors errors) {
        Optional<Boolean> auth = Values.bool(CLIENT_CERT_AUTH, clientCertAuth, errors);
        boolean asksPeers = auth.orElse(false);
        boolean mayAskPeers = asksPeers || auth.isEmpty() && clientCertAuth != null;
        AllowedPeers allowed = allowed(mayAskPeers, errors);
        MemberBinding binding = binding(mayAskPeers, names, errors);
        Duration within = renewal(errors);
        Optional<String> reason = reason(asksPeers);
        boolean isPlain = isOnlyForDialling(listeners, dialsHttps, asksPeers);
        String expected = reason.isEmpty()
                ? "http, or else " + CERT_FILE + " and " + KEY_FILE
                : "https, since there is " + (asksPeers && areAllPlain(listeners) ? CLIENT_CERT_AUTH : CERT_FILE);
        if (!isPlain) {
            listeners.forEach((option, urls) -> checkSchemes(option, urls, reason.isPresent(), expected, errors));
        }
        if (reason.isEmpty()) {
            return Optional.empty();
        }
        boolean hasNone = isPlain && certFile == null && keyFile == null;
        Optional<Path> certificate = hasNone
                ? Optional.of(PeerTls.NO_FILE)
                : required(CERT_FILE, certFile, TlsFile.CERTIFICATE, reason.get(), errors);
        Optional<Path> key =
                hasNone ? Optional.of(PeerTls.NO_FILE) : required(KEY_FILE, keyFile, TlsFile.KEY, reason.get(), errors);
        Optional<Path> trusted = asksPeers
                ? required(TRUSTED_CA_FILE, trustedCaFile, TlsFile.TRUSTED_CA, CLIENT_CERT_AUTH, errors)
                : path(TRUSTED_CA_FILE, trustedCaFile, TlsFile.TRUSTED_CA, errors);
        Optional<Path> revoked = path(CRL_FILE, crlFile, TlsFile.CRL, errors);
        TlsProtocol protocol = new ProtocolOptions(MIN_VERSION, MAX_VERSION, CIPHER_SUITES)
                .read(minVersion, maxVersion, cipherSuites, errors);
        if (certificate.isEmpty() || key.isEmpty()) {
            return Optional.empty();
        }
        boolean asks = asksPeers && trusted.isPresent();
        PeerTls tls = new PeerTls(
                certificate.get(),
                key.get(),
                trusted,
                asks,
                asks ? allowed : AllowedPeers.ANY,
                revoked,
                binding,
                protocol,
                within);
        TlsMaterial.errorsIn(tls).forEach(error -> add(error, errors));
        return Optional.of(tls);
    }

    /**
     * Whether the listeners may stay plain. Not if they are to check certificates, and not if this member's certificate would be used
     * nowhere: then the user has most probably forgotten an https.
     */
    private boolean isOnlyForDialling(Map<String, List<URI>> listeners, boolean dialsHttps, boolean asksPeers) {
        return areAllPlain(listeners) && !asksPeers && (dialsHttps || certFile == null);
    }

    /** Whether none of these URLs is https. */
    public static boolean areAllPlain(Map<String, List<URI>> urls) {
        return urls.values().stream()
                .flatMap(List::stream)
                .noneMatch(url -> url.getScheme().equals("https"));
    }

    /** Checks the next hops of a relay: all https if it listens with TLS, and none if it has no option of TLS. */
    public void checkNextHops(Map<String, List<URI>> nextHops, boolean areListenersPlain, ValidationErrors errors) {
        boolean hasTls = reason("true".equals(clientCertAuth)).isPresent();
        if (!hasTls || !areListenersPlain) {
            String expected = hasTls
                    ? "https, since there is " + CERT_FILE
                    : "http, or else " + TRUSTED_CA_FILE + " or " + CERT_FILE;
            nextHops.forEach((option, urls) -> checkSchemes(option, urls, hasTls, expected, errors));
        }
    }

    /** @return the default if the option is invalid */
    private Duration renewal(ValidationErrors errors) {
        if (renewal != null && certFile == null && trustedCaFile == null) {
            errors.add(RENEWAL, renewal, "nothing, or else " + CERT_FILE);
            return PeerTls.DEFAULT_RENEWAL;
        }
        return Values.duration(RENEWAL, renewal, errors).orElse(PeerTls.DEFAULT_RENEWAL);
    }

    /** The peers that the options allow. A list that is invalid counts as not given. */
    private AllowedPeers allowed(boolean asksPeers, ValidationErrors errors) {
        List<String> names =
                list(ALLOWED_CN, allowedCn, "CNs, of 1 character or more each, with commas between", asksPeers, errors);
        List<String> hosts = list(
                ALLOWED_HOSTNAME,
                allowedHostname,
                "host names or IP addresses, with commas between",
                asksPeers,
                errors);
        if (allowedCn != null && allowedHostname != null) {
            errors.add(
                    ALLOWED_HOSTNAME,
                    allowedHostname,
                    "nothing, since there is " + ALLOWED_CN + " \"" + allowedCn + "\"");
            return AllowedPeers.ANY;
        }
        return new AllowedPeers(names, hosts);
    }

    /** @return the default if the option is invalid */
    private MemberBinding binding(boolean asksPeers, Function<MemberId, String> names, ValidationErrors errors) {
        String expected = "names with " + MemberBinding.PLACEHOLDERS + " in each, with commas between, or " + ANY;
        List<String> templates = list(MEMBER_NAME, memberName, expected, asksPeers, errors);
        if (templates.isEmpty()) {
            return MemberBinding.BY_HOST;
        }
        if (templates.equals(List.of(ANY))) {
            return MemberBinding.NONE;
        }
        try {
            return MemberBinding.byName(templates, names);
        } catch (IllegalArgumentException e) {
            errors.add(MEMBER_NAME, String.valueOf(memberName), expected);
            return MemberBinding.BY_HOST;
        }
    }

    private static List<String> list(
            String option, @Nullable String value, String expected, boolean asksPeers, ValidationErrors errors) {
        if (value == null) {
            return List.of();
        }
        if (!asksPeers) {
            errors.add(option, value, "nothing, or else " + CLIENT_CERT_AUTH);
            return List.of();
        }
        List<String> entries =
                Stream.of(value.split(",", -1)).map(String::strip).toList();
        if (entries.contains("")) {
            errors.add(option, value, expected);
            return List.of();
        }
        return entries;
    }

    /** The first option given that requires TLS; empty if there is none. */
    private Optional<String> reason(boolean asksPeers) {
        return Stream.of(
                        certFile == null ? null : CERT_FILE,
                        keyFile == null ? null : KEY_FILE,
                        trustedCaFile == null ? null : TRUSTED_CA_FILE,
                        crlFile == null ? null : CRL_FILE,
                        minVersion == null ? null : MIN_VERSION,
                        maxVersion == null ? null : MAX_VERSION,
                        cipherSuites == null ? null : CIPHER_SUITES,
                        asksPeers ? CLIENT_CERT_AUTH : null)
                .flatMap(Stream::ofNullable)
                .findFirst();
    }

    private static void checkSchemes(
            String option, List<URI> urls, boolean tls, String expected, ValidationErrors errors) {
        String scheme = tls ? "https" : "http";

        for (URI url : urls) {
            if (!url.getScheme().equals(scheme)) {
                errors.add(option, url.toString(), expected);
            }
        }
    }

    private static Optional<Path> required(
            String option, @Nullable String value, TlsFile file, String since, ValidationErrors errors) {
        if (value == null) {
            errors.missing(option, file.expected() + ", since there is " + since);
        }
        return path(option, value, file, errors);
    }

    private static Optional<Path> path(String option, @Nullable String value, TlsFile file, ValidationErrors errors) {
        return Values.path(option, value, file.expected(), errors);
    }

    private static void add(TlsValidationError error, ValidationErrors errors) {
        String option = switch (error.file()) {
            case CERTIFICATE -> CERT_FILE;
            case KEY -> KEY_FILE;
            case TRUSTED_CA -> TRUSTED_CA_FILE;
            case CRL -> CRL_FILE;
        };
        errors.add(option, error.path().toString(), error.file().expected() + "; but the file " + error.problem());
    }

    /**
     * The names of the three options that choose what TLS speaks. The peers' side and the node's side each have their own.
     *
     * @param minOption gives the oldest version
     * @param maxOption gives the newest version
     * @param suitesOption gives the cipher suites of TLS 1.2
     */
    public record ProtocolOptions(String minOption, String maxOption, String suitesOption) {
        /**
         * Reads their values, each null if it is not given. Adds what is wrong to the errors.
         *
         * @return all that is safe if an option is invalid
         */
        public TlsProtocol read(
                @Nullable String minVersion,
                @Nullable String maxVersion,
                @Nullable String cipherSuites,
                ValidationErrors errors) {
            TlsVersion min = version(minOption, minVersion, TlsVersion.TLS_1_2, errors);
            TlsVersion max = version(maxOption, maxVersion, TlsVersion.TLS_1_3, errors);
            if (min.compareTo(max) > 0) {
                errors.add(minOption, min.toString(), "a version that is not newer than " + maxOption + " " + max);
                return TlsProtocol.ANY;
            }
            List<String> suites = cipherSuites(cipherSuites, min, errors);
            return new TlsProtocol(min, max, suites);
        }

        private static TlsVersion version(
                String option, @Nullable String text, TlsVersion otherwise, ValidationErrors errors) {
            return Values.parse(option, text, TlsVersion::parse, "TLS1.2 or TLS1.3", errors)
                    .orElse(otherwise);
        }

        private List<String> cipherSuites(@Nullable String cipherSuites, TlsVersion min, ValidationErrors errors) {
            if (cipherSuites == null) {
                return List.of();
            }
            if (min != TlsVersion.TLS_1_2) {
                errors.add(suitesOption, cipherSuites, "nothing, since they are for TLS1.2, and there is " + minOption);
                return List.of();
            }
            List<String> known = new ArrayList<>();
            for (String suite : cipherSuites.split(",", -1)) {
                if (TlsProtocol.isOfTls12(suite.strip())) {
                    known.add(suite.strip());
                } else {
                    errors.add(
                            suitesOption,
                            suite.strip(),
                            "a cipher suite of TLS1.2 that this JVM speaks, as in TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
                }
            }
            return known;
        }
    }
}
