package dev.rafthttp.internal.certificate;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/** Reads and matches certificate names like Go's {@code crypto/x509}, which etcd uses. */
public final class CertificateNames {
    /** GeneralName tags from RFC 5280. */
    private static final Integer DNS = 2;

    private static final Integer URI = 6;

    private static final Integer IP = 7;

    /** Labels for the GeneralName types that the JDK returns as strings. */
    private static final Map<Integer, String> TEXTS = Map.of(1, "email", DNS, "DNS", URI, "URI", IP, "IP");

    /**
     * The maximum length of a certificate field in log and error messages. Fields are truncated because they are
     * untrusted input.
     */
    private static final int SHOWN_CHARACTERS = 80;

    /** Matches an IPv4 address. Leading zeros are rejected, because some programs parse such numbers as octal. */
    private static final Pattern IPV4 =
            Pattern.compile("((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])(\\.(?!$)|$)){4}");

    private static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f]*:[0-9A-Fa-f:.]*");

    private static final Pattern HOST = Pattern.compile("[a-z0-9_][a-z0-9_-]*(\\.[a-z0-9_][a-z0-9_-]*)*\\.?");

    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\u2028\\u2029]+");

    private CertificateNames() {}

    /** Returns the subject's last CN, or empty if it is missing, is not a string, or shares its RDN with another CN. */
    public static Optional<String> commonName(X509Certificate certificate) {
        try {
            String subject = certificate.getSubjectX500Principal().getName(X500Principal.RFC2253);
            // RFC 2253 reverses the RDNs and LdapName indexes from the right, so the last RDN has the highest index.
            List<Rdn> parts = new LdapName(subject).getRdns();
            for (int i = parts.size() - 1; i >= 0; i--) {
                Attribute name = parts.get(i).toAttributes().get("CN");
                if (name != null) {
                    return name.size() == 1 && name.get() instanceof String text ? Optional.of(text) : Optional.empty();
                }
            }
            return Optional.empty();
        } catch (NamingException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns whether a subject alternative name matches a host. A leading {@code *} label matches any single label.
     *
     * @param host a host name, which may contain {@code _}, or an IP address. Brackets around IPv6 addresses are
     *     optional
     */
    public static boolean cover(X509Certificate certificate, String host) {
        InetAddress address = address(host);
        return alternatives(certificate).stream()
                .anyMatch(each -> address == null
                        ? each.get(0).equals(DNS) && matches((String) each.get(1), host)
                        : each.get(0).equals(IP) && address.equals(address((String) each.get(1))));
    }

    /**
     * Returns whether the JDK accepts a certificate for a host: either {@link #cover} is true, or the certificate has
     * no DNS names and its common name matches.
     */
    public static boolean isForHost(X509Certificate certificate, String host) {
        return cover(certificate, host)
                || address(host) == null
                        && alternatives(certificate).stream()
                                .noneMatch(each -> each.get(0).equals(DNS))
                        && commonName(certificate)
                                .filter(name -> matches(name, host))
                                .isPresent();
    }

    /** Returns whether a subject alternative name equals the URI exactly. */
    public static boolean hasUri(X509Certificate certificate, String uri) {
        return alternatives(certificate).stream().anyMatch(each -> each.get(0).equals(URI) && uri.equals(each.get(1)));
    }

    /** Returns whether a name from a certificate matches a host. A leading {@code *} label matches any single label. */
    private static boolean matches(String certified, String host) {
        String pattern = certified.toLowerCase(Locale.ROOT);
        String name = host.toLowerCase(Locale.ROOT);
        if (!HOST.matcher(name).matches()) {
            return pattern.equals(name);
        }
        if (name.endsWith(".")) {
            name = name.substring(0, name.length() - 1);
        }
        int dot = name.indexOf('.');
        return pattern.equals(name) || dot > 0 && pattern.equals("*" + name.substring(dot));
    }

    /** Returns whether the text is an IP literal. */
    public static boolean isAddress(String text) {
        return address(text) != null;
    }

    /** Parses an IP literal without a DNS lookup. Returns null for any other text. */
    private static @Nullable InetAddress address(String text) {
        String bare = text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
        if (!IPV4.matcher(bare).matches() && !IPV6.matcher(bare).matches()) {
            return null;
        }
        try {
            return InetAddress.getAllByName(bare)[0];
        } catch (UnknownHostException e) {
            return null;
        }
    }

    /** Formats the subject, serial number and subject alternative names for messages, truncating long fields. */
    public static String describe(X509Certificate certificate) {
        String alternatives = alternatives(certificate).stream()
                .filter(each -> TEXTS.containsKey((Integer) each.get(0)))
                .map(each -> TEXTS.get((Integer) each.get(0)) + ":" + each.get(1))
                .collect(Collectors.joining(", "));
        return "\"" + shortened(certificate.getSubjectX500Principal().getName()) + "\" (serial number "
                + shortened(certificate.getSerialNumber().toString(16)) + ", "
                + (alternatives.isEmpty() ? "no SANs" : "SANs " + shortened(alternatives)) + ")";
    }

    /** Replaces unprintable characters with spaces, and truncates long text. */
    public static String shortened(String text) {
        String line = UNPRINTABLE.matcher(text).replaceAll(" ");
        return line.length() <= SHOWN_CHARACTERS ? line : line.substring(0, SHOWN_CHARACTERS) + "…";
    }

    private static Collection<List<?>> alternatives(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null ? List.of() : names;
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }
}
