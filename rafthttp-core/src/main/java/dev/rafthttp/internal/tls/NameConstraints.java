package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.certificate.CertificateNames;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The name constraints of a CA (RFC 5280, section 4.2.1.10). Immutable.
 *
 * <p>Names must pass two matchers. {@link GeneralName} matches as Go does. The JDK matches the intermediate CAs when it
 * validates a path, and this class applies its matcher to the root too, except for IP addresses.
 *
 * <p>Java 17 compares an address with the ranges of both families. An IPv4 address then causes an exception if the CA
 * excludes {@code ::/0}, and an IPv6 address matches {@code 0.0.0.0/0}. Java 25 is correct. {@code PeerTrustTest} has
 * both cases.
 */
final class NameConstraints {
    private static final String NAME_CONSTRAINTS = "2.5.29.30";
    private static final int PERMITTED_SUBTREES = 0xa0;
    private static final String REMEDY = "trust the certificate's issuer instead of its root";

    private final X509CertSelector allNames = new X509CertSelector();
    private final X509CertSelector otherNames = new X509CertSelector();

    private final List<GeneralName> permitted = new ArrayList<>();
    private final List<GeneralName> excluded = new ArrayList<>();

    private NameConstraints(Der constraints) throws IOException, InvalidPemException {
        List<byte[]> withoutRanges = new ArrayList<>();
        for (Der subtrees : constraints.elements()) {
            List<byte[]> others = new ArrayList<>();
            for (Der subtree : subtrees.elements()) {
                GeneralName base = GeneralName.of(subtree.first());
                (subtrees.tag() == PERMITTED_SUBTREES ? permitted : excluded).add(base);
                if (base.tag() != GeneralName.IP) {
                    others.add(subtree.encoded());
                }
            }
            if (!others.isEmpty()) {
                withoutRanges.add(Der.encode(subtrees.tag(), others.toArray(byte[][]::new)));
            }
        }
        allNames.setNameConstraints(constraints.encoded());
        otherNames.setNameConstraints(Der.encode(Der.SEQUENCE, withoutRanges.toArray(byte[][]::new)));
    }

    /**
     * Returns the first name that violates a CA's constraints as Go reads them, formatted for an error message.
     *
     * @param below the leaf, followed by the CAs between it and {@code ca}
     */
    static Optional<String> forbiddenName(X509Certificate ca, List<X509Certificate> below) {
        try {
            NameConstraints constraints = of(ca).orElse(null);
            if (constraints == null) {
                return Optional.empty();
            }
            List<GeneralName> names = new ArrayList<>(GeneralName.ofLeaf(below.get(0)));
            for (X509Certificate intermediate : below.subList(1, below.size())) {
                names.addAll(GeneralName.alternatives(intermediate));
            }
            return names.stream()
                    .filter(name -> !constraints.permits(name))
                    .findFirst()
                    .map(GeneralName::toString);
        } catch (CertificateException | InvalidPemException e) {
            return Optional.of("any name (" + e.getMessage() + ")");
        }
    }

    /** Returns whether a CA has no name constraints, or the leaf obeys them as the JDK reads them. */
    static boolean jdkPermits(X509Certificate ca, X509Certificate leaf) throws CertificateException {
        Optional<NameConstraints> constraints = of(ca);
        return constraints.isEmpty() || constraints.get().jdkPermits(leaf);
    }

    /**
     * Rejects a path that the JDK's validator would misjudge. That validator applies the constraints of intermediate
     * CAs itself, so this class can replace its matching only for the trust anchor.
     */
    static void checkIntermediates(List<X509Certificate> path) throws CertificateException {
        X509Certificate leaf = path.get(0);
        for (int i = 1; i < path.size() - 1; i++) {
            X509Certificate ca = path.get(i);
            Optional<NameConstraints> constraints = of(ca);
            if (constraints.isEmpty()) {
                continue;
            }
            boolean mixesFamilies = mixesFamilies(path, ca);
            if (constraints.get().hasRanges()
                    && (mixesFamilies || constraints.get().isMisjudged(leaf))) {
                throw new CertificateException("Java " + Runtime.version().feature()
                        + " cannot apply the IP address name constraints of intermediate CA "
                        + CertificateNames.describe(ca)
                        + " to the other address family; use Java 25, or " + REMEDY);
            }
        }
    }

    /**
     * Returns whether the JDK's validator fails on the other address family. It also compares the constraints of two
     * CAs with each other, so only a validation reveals every case.
     *
     * @throws CertificateException if it fails otherwise, as Java 17 and 25 both do when two CAs permit disjoint names
     */
    private static boolean mixesFamilies(List<X509Certificate> path, X509Certificate ca) throws CertificateException {
        try {
            PeerTrust.validateBelowAnchor(path);
            return false;
        } catch (CertificateException reportedByTheRealValidation) {
            return false;
        } catch (IndexOutOfBoundsException otherFamily) {
            return true;
        } catch (RuntimeException e) {
            throw new CertificateException(
                    "the JDK cannot combine the name constraints of intermediate CA " + CertificateNames.describe(ca)
                            + " and its issuers; make their permitted names overlap, or " + REMEDY,
                    e);
        }
    }

    private static Optional<NameConstraints> of(X509Certificate ca) throws CertificateException {
        byte[] extension = ca.getExtensionValue(NAME_CONSTRAINTS);
        try {
            return extension == null
                    ? Optional.empty()
                    : Optional.of(new NameConstraints(Der.of(extension).first()));
        } catch (IOException | InvalidPemException e) {
            throw new CertificateException("cannot parse the name constraints of " + CertificateNames.describe(ca), e);
        }
    }

    private boolean jdkPermits(X509Certificate leaf) throws CertificateException {
        return otherNames.match(leaf) && addresses(leaf).stream().allMatch(this::permits);
    }

    private boolean permits(GeneralName name) {
        return name.obeys(permitted, excluded);
    }

    private boolean hasRanges() {
        return Stream.concat(permitted.stream(), excluded.stream()).anyMatch(base -> base.tag() == GeneralName.IP);
    }

    /** Without an address among the leaf's names, the JDK matches its common name, which is a different matter. */
    private boolean isMisjudged(X509Certificate leaf) throws CertificateException {
        try {
            return !addresses(leaf).isEmpty() && allNames.match(leaf) != jdkPermits(leaf);
        } catch (IndexOutOfBoundsException otherFamily) {
            return true;
        }
    }

    private static List<GeneralName> addresses(X509Certificate leaf) throws CertificateException {
        try {
            return GeneralName.alternatives(leaf).stream()
                    .filter(name -> name.tag() == GeneralName.IP)
                    .toList();
        } catch (InvalidPemException e) {
            throw new CertificateException("cannot parse the names of " + CertificateNames.describe(leaf), e);
        }
    }
}
