package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import dev.rafthttp.testkit.Seed;
import dev.rafthttp.testkit.Toolchains;
import dev.rafthttp.tls.AllowedPeers;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares our verdicts on random certificate chains with those of Go's {@code crypto/x509}, which {@code tests/chains}
 * prints. {@code -Drafthttp.chains} sets the number of chains.
 */
@Tag("certificates")
class GoChainsIT {
    private static final int CHAINS = Integer.getInteger("rafthttp.chains", 20_000);
    private static final String BOTH_ACCEPT = "both accept";
    private static final String BOTH_REJECT = "both reject";

    /** A line of the generator's output. Certificates are in Base64, and a verdict is an error or empty. */
    private record Chain(
            String description,
            List<String> trusted,
            List<String> presented,
            String asServer,
            String asClient,
            List<String> features) {}

    /** The reasons for which we may reject a chain that Go accepts. docs/guides/tls.md lists them. */
    private enum Difference {
        COMMON_NAME("constrained common name", "name constraints"),
        URI_OR_EMAIL_IN_SUBDOMAIN("permitted subdomain", "name constraints"),
        JDK_MERGES_CONSTRAINTS("several constrained intermediates", "name constraints check failed|the JDK cannot"),
        JAVA_17_MIXES_ADDRESS_FAMILIES("intermediate with IP ranges", "Java 17 cannot apply"),
        ROOT_ABOVE_TRUSTED_INTERMEDIATE(
                "trusted intermediate and its issuer",
                "name constraints|path length|pathLenConstraint|may not sign|not a CA|keyCertSign");

        private final String feature;
        private final Pattern reason;

        Difference(String feature, String reason) {
            this.feature = feature;
            this.reason = Pattern.compile(reason);
        }

        boolean explains(Chain chain, String rejection) {
            // If every path fails, the error describes only one, which may be a path that Go rejects too.
            return chain.features.contains(feature)
                    && (reason.matcher(rejection).find() || chain.features.contains("CA with several certificates"));
        }
    }

    private final Map<String, Integer> counts = new TreeMap<>();
    private final List<String> failures = new ArrayList<>();

    @Test
    void shouldAcceptNoChainThatGoRejectsAndRejectOthersOnlyForKnownReasons() throws CertificateException {
        long seed = Seed.or(1);
        String lines = Toolchains.go("tests/chains", "run", ".", "-seed", seed, "-count", CHAINS)
                .check();

        Gson gson = new Gson();
        for (String line : (Iterable<String>) lines.lines()::iterator) {
            Chain chain = gson.fromJson(line, Chain.class);
            compare(chain, true, chain.asServer);
            compare(chain, false, chain.asClient);
        }

        System.out.println(
                "Java " + Runtime.version().feature() + ", " + CHAINS + " chains in two directions: " + counts);
        assertThat(failures.stream().limit(5))
                .as("%d wrong verdicts; repeat with %s", failures.size(), Seed.howToRepeat(seed))
                .isEmpty();
        // A generator whose chains are nearly all valid, or all invalid, would prove little.
        assertThat(counts.get(BOTH_ACCEPT)).isGreaterThan(CHAINS / 2);
        assertThat(counts.get(BOTH_REJECT)).isGreaterThan(CHAINS / 2);
    }

    private void compare(Chain chain, boolean isServer, String goError) throws CertificateException {
        Optional<String> rejection = PeerTrust.of(parse(chain.trusted), AllowedPeers.ANY, RevokedCertificates.NONE)
                .rejection(parse(chain.presented).toArray(X509Certificate[]::new), isServer, false);
        Optional<String> outcome = rejection.isEmpty() == goError.isEmpty()
                ? Optional.of(goError.isEmpty() ? BOTH_ACCEPT : BOTH_REJECT)
                : rejection.flatMap(reason -> Stream.of(Difference.values())
                        .filter(difference -> difference.explains(chain, reason))
                        .findFirst()
                        .map(Difference::name));
        outcome.ifPresentOrElse(
                kind -> counts.merge(kind, 1, Integer::sum),
                () -> failures.add("\nas a " + (isServer ? "server" : "client") + ", "
                        + rejection.map(reason -> "only we reject: " + reason).orElse("only Go rejects: " + goError)
                        + "\n" + chain.description));
    }

    private static List<X509Certificate> parse(List<String> encoded) throws CertificateException {
        CertificateFactory x509 = CertificateFactory.getInstance("X.509");
        List<X509Certificate> certificates = new ArrayList<>();
        for (String each : encoded) {
            byte[] der = Base64.getDecoder().decode(each);
            certificates.add((X509Certificate) x509.generateCertificate(new ByteArrayInputStream(der)));
        }
        return certificates;
    }
}
