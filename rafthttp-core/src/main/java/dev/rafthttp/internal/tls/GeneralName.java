package dev.rafthttp.internal.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.rafthttp.internal.certificate.CertificateNames;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A name in a certificate, or a subtree in a CA's name constraints (RFC 5280, section 4.2.1.6). Matches names as Go's
 * {@code crypto/x509} does, which knows only the four types below.
 *
 * @param tag the DER tag, which identifies the type
 * @param text the content, with one character for each byte. An IP range is an address, followed by its mask
 */
record GeneralName(int tag, String text) {
    static final int EMAIL = 0x81;
    static final int DNS = 0x82;
    static final int URI = 0x86;
    static final int IP = 0x87;

    private static final String ALTERNATIVE_NAMES = "2.5.29.17";

    /** Printable ASCII without an empty label. */
    private static final Pattern DOMAIN = Pattern.compile("(?!\\.|.*\\.\\.|.*\\.$)[!-~]*");

    private static final Pattern URI_HOST =
            Pattern.compile("[^:/?#]*:?//(?:[^/?#]*@)?([^/?#:@\\[]+)(?::\\d*)?(?:[/?#].*)?");

    /**
     * The common names that count as DNS names: host names, and domains with a wildcard or an underscore, which the JDK
     * does not constrain although they can identify a member. Digits and dots alone are an address or an ID.
     */
    private static final Pattern HOST_NAME =
            Pattern.compile("(?![0-9.]+$|.*\\.[.-]|.*\\.$)([A-Za-z0-9][A-Za-z0-9-]*|(\\*|\\w[\\w-]*)\\.[\\w.-]+)");

    /** The first 12 bytes of an IPv4 address in IPv6 form. */
    private static final String IPV4_MAPPED = "\0".repeat(10) + "\377\377";

    static GeneralName of(Der encoded) {
        return new GeneralName(encoded.tag(), new String(encoded.content(), ISO_8859_1));
    }

    /** Returns the subject alternative names. The JDK would return none if it could not parse one of them. */
    static List<GeneralName> alternatives(X509Certificate certificate) throws InvalidPemException {
        byte[] extension = certificate.getExtensionValue(ALTERNATIVE_NAMES);
        return extension == null
                ? List.of()
                : Der.of(extension).first().elements().stream()
                        .map(GeneralName::of)
                        .toList();
    }

    /** Returns the names that a leaf can authenticate. Unlike in Go, its common name may stand in for a DNS name. */
    static List<GeneralName> ofLeaf(X509Certificate leaf) throws InvalidPemException {
        List<GeneralName> names = new ArrayList<>(alternatives(leaf));
        if (names.stream().noneMatch(name -> name.tag == DNS)) {
            CertificateNames.commonName(leaf)
                    .filter(HOST_NAME.asMatchPredicate())
                    .ifPresent(name -> names.add(new GeneralName(DNS, name)));
        }
        return names;
    }

    /** Returns whether this name obeys a CA's constraints. A name without a valid domain obeys none, whatever their types. */
    boolean obeys(List<GeneralName> permitted, List<GeneralName> excluded) {
        if (tag != EMAIL && tag != DNS && tag != URI && tag != IP) {
            return true;
        }
        Optional<Predicate<GeneralName>> isWithin = tag == IP
                ? Optional.of(this::isInRange)
                : domain().map(domain -> subtree -> isInDomain(domain, subtree));
        List<GeneralName> permittedOfType = ofSameType(permitted);
        if (tag == IP && text.startsWith(IPV4_MAPPED) && !permittedOfType.isEmpty()) {
            // It identifies the IPv4 host, so an IPv6 range must not permit it.
            return false;
        }
        return isWithin.isPresent()
                && (permittedOfType.isEmpty() || permittedOfType.stream().anyMatch(isWithin.get()))
                && ofSameType(excluded).stream().noneMatch(isWithin.get().or(this::wildcardCovers));
    }

    private List<GeneralName> ofSameType(List<GeneralName> subtrees) {
        return subtrees.stream().filter(subtree -> subtree.tag == tag).toList();
    }

    private boolean isInRange(GeneralName subtree) {
        int length = text.length();
        String range = subtree.text;
        return range.length() == 2 * length
                && IntStream.range(0, length)
                        .allMatch(i -> ((text.charAt(i) ^ range.charAt(i)) & range.charAt(length + i)) == 0);
    }

    private boolean isInDomain(String domain, GeneralName subtree) {
        String parent = subtree.text;
        if (tag == EMAIL && parent.contains("@")) {
            return localPart().equals(subtree.localPart()) && subtree.domain().equals(Optional.of(domain));
        }
        // Unlike in RFC 5280, a domain includes its subdomains for every type, and a leading dot selects only those.
        int start = domain.length() - parent.length();
        return domain.regionMatches(true, start, parent, 0, parent.length())
                && (start == 0 || parent.isEmpty() || parent.startsWith(".") || domain.charAt(start - 1) == '.');
    }

    /** Returns whether this is a wildcard that is also valid for the host that a subtree names. */
    private boolean wildcardCovers(GeneralName subtree) {
        return tag == DNS
                && text.startsWith("*")
                && text.contains(".")
                && subtree.text.contains(".")
                && text.substring(text.indexOf('.'))
                        .equalsIgnoreCase(subtree.text.substring(subtree.text.indexOf('.')));
    }

    /** Returns the domain of a DNS name, an email address or a URI in lower case, or empty if it has no valid one. */
    private Optional<String> domain() {
        Optional<String> domain = switch (tag) {
            case EMAIL ->
                Optional.of(text.lastIndexOf('@')).filter(at -> at > 0).map(at -> text.substring(at + 1));
            case URI ->
                Optional.of(URI_HOST.matcher(text))
                        .filter(Matcher::matches)
                        .map(uri -> uri.group(1))
                        .filter(host -> !CertificateNames.isAddress(host));
            default -> Optional.of(text);
        };
        return domain.filter(DOMAIN.asMatchPredicate()).map(valid -> valid.toLowerCase(Locale.ROOT));
    }

    private String localPart() {
        return text.substring(0, text.lastIndexOf('@'));
    }

    @Override
    public String toString() {
        try {
            return tag == IP
                    ? InetAddress.getByAddress(text.getBytes(ISO_8859_1)).getHostAddress()
                    : "\"" + CertificateNames.shortened(text) + "\"";
        } catch (UnknownHostException wrongLength) {
            return "an IP address of " + text.length() + " bytes";
        }
    }
}
