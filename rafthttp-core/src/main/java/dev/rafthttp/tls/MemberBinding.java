package dev.rafthttp.tls;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.certificate.CertificateNames;
import dev.rafthttp.internal.net.UrlHost;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Binds certificates to members: a certificate authenticates a member if it contains that member's name. The transport
 * checks the binding on every stream, post and dial, so changes to a member's URLs or name apply immediately.
 * Immutable.
 *
 * <p>Names are defined by templates. {@code {id}} expands to the member's hexadecimal ID, {@code {name}} to its
 * human-readable name, and {@code {host}} to the host of any of its URLs.
 *
 * <table>
 * <caption>Template forms</caption>
 * <tr><td>{@code spiffe://example.org/member/{name}}</td><td>a URI subject alternative name</td></tr>
 * <tr><td>{@code {name}.example.org}</td><td>a host name or IP address for which the certificate is valid</td></tr>
 * <tr><td>{@code CN={name}}</td><td>the subject's common name</td></tr>
 * </table>
 */
public final class MemberBinding {
    /** The supported placeholders, formatted for error messages. */
    public static final String PLACEHOLDERS = "{name}, {id} or {host}";

    private static final String NAME = "{name}";
    private static final String ID = "{id}";
    private static final String HOST = "{host}";
    private static final String COMMON_NAME = "CN=";

    /**
     * Accepts a certificate as proof of a member's identity if the certificate contains that member's host. A
     * certificate that is shared by all members therefore authenticates all of them.
     */
    public static final MemberBinding BY_HOST = new MemberBinding(List.of(HOST), MemberId::toString);

    /** Lets every trusted certificate authenticate every member. */
    public static final MemberBinding NONE = new MemberBinding(List.of(), MemberId::toString);

    private final List<String> templates;
    private final Function<MemberId, String> names;

    private MemberBinding(List<String> templates, Function<MemberId, String> names) {
        this.templates = templates;
        this.names = names;
    }

    /**
     * Returns a binding that requires a certificate to match one of the templates.
     *
     * @param names returns a member's human-readable name. Must be fast and must not block
     * @throws IllegalArgumentException if {@code templates} is empty, or if a template has no placeholder
     */
    public static MemberBinding byName(List<String> templates, Function<MemberId, String> names) {
        if (templates.isEmpty()) {
            throw new IllegalArgumentException("at least one certificate name template is required");
        }
        for (String template : templates) {
            if (!template.contains(NAME) && !template.contains(ID) && !template.contains(HOST)) {
                throw new IllegalArgumentException(
                        "the name \"" + template + "\" would match every member; it must contain " + PLACEHOLDERS);
            }
        }
        return new MemberBinding(List.copyOf(templates), names);
    }

    /**
     * Returns a binding that requires a certificate to match one of the templates, using each member's hexadecimal ID
     * as its name. See {@link #byName(List, Function)}.
     */
    public static MemberBinding byName(String... templates) {
        return byName(List.of(templates), MemberId::toString);
    }

    /** Returns the templates, or an empty list for {@link #NONE}. */
    public List<String> templates() {
        return templates;
    }

    /**
     * Returns the reason why a certificate does not authenticate a member, or empty if it does.
     *
     * @param urls the member's peer URLs
     */
    public Optional<String> rejectionReason(X509Certificate certificate, MemberId member, List<URI> urls) {
        boolean matches = templates.isEmpty()
                || expectedNames(member, urls).stream().anyMatch(name -> contains(certificate, name));
        return matches
                ? Optional.empty()
                : Optional.of("certificate for " + CertificateNames.describe(certificate) + " does not match member "
                        + member + " (expected name: " + describeExpectedNames(member, urls) + ")");
    }

    /** Returns the {@linkplain #expectedNames expected names}, formatted for error messages. */
    public String describeExpectedNames(MemberId member, List<URI> urls) {
        return CertificateNames.shortened(String.join(" or ", expectedNames(member, urls)));
    }

    /**
     * Returns the reason why a server certificate does not authenticate a dialed member, or empty if it does. If the
     * certificate contains a URI that identifies the member, the host name is not verified, because SPIFFE certificates
     * contain no host names.
     *
     * @param url the dialed URL. TLS has already verified its host, unless {@link #hasUriTemplate} is true
     */
    public Optional<String> serverRejectionReason(X509Certificate certificate, MemberId member, URI url) {
        List<URI> dialed = List.of(url);
        if (!hasUriTemplate()) {
            return templates.contains(HOST) ? Optional.empty() : rejectionReason(certificate, member, dialed);
        }
        boolean hasUri =
                expectedNames(member, dialed).stream().anyMatch(name -> isUri(name) && contains(certificate, name));
        String host = UrlHost.of(url).name();
        return hasUri || CertificateNames.isForHost(certificate, host)
                ? rejectionReason(certificate, member, dialed)
                : Optional.of(
                        "certificate for " + CertificateNames.describe(certificate) + " contains neither the host "
                                + CertificateNames.shortened(host) + " nor a URI for member " + member);
    }

    /**
     * Returns whether any template is a URI. If so, a certificate does not have to contain the host name, and TLS host
     * name verification must be disabled.
     */
    public boolean hasUriTemplate() {
        return templates.stream().anyMatch(MemberBinding::isUri);
    }

    /** Returns the names that identify a member with the given URLs. A certificate must contain one of them. */
    public List<String> expectedNames(MemberId member, List<URI> urls) {
        List<String> all = new ArrayList<>();
        for (String template : templates) {
            String named = template.replace(NAME, names.apply(member)).replace(ID, member.toString());
            if (template.contains(HOST)) {
                urls.forEach(url -> all.add(named.replace(HOST, UrlHost.of(url).name())));
            } else {
                all.add(named);
            }
        }
        return all;
    }

    private static boolean contains(X509Certificate certificate, String name) {
        if (isUri(name)) {
            return CertificateNames.hasUri(certificate, name);
        }
        return name.startsWith(COMMON_NAME)
                ? CertificateNames.commonName(certificate)
                        .filter(name.substring(COMMON_NAME.length())::equals)
                        .isPresent()
                : CertificateNames.isForHost(certificate, name);
    }

    private static boolean isUri(String name) {
        return name.contains("://");
    }

    @Override
    public String toString() {
        return templates.isEmpty() ? "any name" : String.join(" or ", templates);
    }
}
