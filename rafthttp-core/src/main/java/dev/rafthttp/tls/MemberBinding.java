package dev.rafthttp.tls;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.util.CertificateNames;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Decides which members a certificate may speak for: those whose names it contains. The transport checks this whenever
 * a member opens a stream, posts, or is dialled. A change of the member's URLs or name therefore takes effect at once.
 *
 * <p>A name is given as a template. {@code {id}} stands for the member's ID in hexadecimal, {@code {name}} for the name
 * that people gave it, and {@code {host}} for the host in one of its URLs.
 *
 * <table>
 * <caption>Forms of templates</caption>
 * <tr><td>{@code spiffe://example.org/member/{name}}</td><td>a URI among the subject alternative names</td></tr>
 * <tr><td>{@code {name}.example.org}</td><td>a host for which the certificate is valid, or an IP address</td></tr>
 * <tr><td>{@code CN={name}}</td><td>the common name of the subject</td></tr>
 * </table>
 *
 * Immutable.
 */
public final class MemberBinding {
    /** The placeholders of templates, for messages. */
    public static final String PLACEHOLDERS = "{name}, {id} or {host}";

    private static final String NAME = "{name}";
    private static final String ID = "{id}";
    private static final String HOST = "{host}";
    private static final String COMMON_NAME = "CN=";

    /**
     * A certificate speaks for the members whose hosts it names. A certificate that all members share therefore speaks
     * for all of them.
     */
    public static final MemberBinding BY_HOST = new MemberBinding(List.of(HOST), MemberId::toString);

    /** Every certificate speaks for every member. */
    public static final MemberBinding NONE = new MemberBinding(List.of(), MemberId::toString);

    private final List<String> templates;
    private final Function<MemberId, String> names;

    private MemberBinding(List<String> templates, Function<MemberId, String> names) {
        this.templates = templates;
        this.names = names;
    }

    /**
     * A certificate speaks for a member if it contains the name that one of the templates gives that member.
     *
     * @param templates one or more
     * @param names gives the name that people gave a member; must be quick, and must not block
     * @throws IllegalArgumentException if there is no template, or if a template gives all members the same name
     */
    public static MemberBinding byName(List<String> templates, Function<MemberId, String> names) {
        if (templates.isEmpty()) {
            throw new IllegalArgumentException("no name of a member's certificate: expected one with " + PLACEHOLDERS);
        }
        for (String template : templates) {
            if (!template.contains(NAME) && !template.contains(ID) && !template.contains(HOST)) {
                throw new IllegalArgumentException("the name \"" + template
                        + "\" would bind a certificate to all members: expected one with " + PLACEHOLDERS);
            }
        }
        return new MemberBinding(List.copyOf(templates), names);
    }

    /** The same for members whose names are their IDs, in hexadecimal. */
    public static MemberBinding byName(String... templates) {
        return byName(List.of(templates), MemberId::toString);
    }

    /** The templates; empty if every certificate speaks for every member. */
    public List<String> templates() {
        return templates;
    }

    /**
     * Why a certificate must not speak for a member, in words; empty if it may.
     *
     * @param urls where the member is reached
     */
    public Optional<String> rejectionReason(X509Certificate certificate, MemberId member, List<URI> urls) {
        boolean mayPass =
                templates.isEmpty() || expectedNames(member, urls).stream().anyMatch(name -> has(certificate, name));
        return mayPass
                ? Optional.empty()
                : Optional.of("the certificate of " + CertificateNames.describe(certificate) + " is not that of member "
                        + member + ", which has the name " + describeExpectedNames(member, urls));
    }

    /** The names that would bind a certificate to a member, for messages. One of them is enough. */
    public String describeExpectedNames(MemberId member, List<URI> urls) {
        return CertificateNames.shortened(String.join(" or ", expectedNames(member, urls)));
    }

    /**
     * Why a certificate must not respond for a member that was dialled, in words; empty if it may. A URI that names the
     * member replaces the host, because SPIFFE certificates name no hosts.
     *
     * @param url the dialled URL. TLS has already compared the certificate with its host, unless {@link
     *     #hasUriTemplate}
     */
    public Optional<String> serverRejectionReason(X509Certificate certificate, MemberId member, URI url) {
        List<URI> dialled = List.of(url);
        if (!hasUriTemplate()) {
            return templates.contains(HOST) ? Optional.empty() : rejectionReason(certificate, member, dialled);
        }
        boolean hasUri =
                expectedNames(member, dialled).stream().anyMatch(name -> isUri(name) && has(certificate, name));
        String host = UrlHost.of(url).name();
        return hasUri || CertificateNames.isForHost(certificate, host)
                ? rejectionReason(certificate, member, dialled)
                : Optional.of("the certificate of " + CertificateNames.describe(certificate) + " has neither the host "
                        + CertificateNames.shortened(host) + " nor a URI of member " + member);
    }

    /** Whether a URI may replace the host. If so, TLS itself must not check the host. */
    public boolean hasUriTemplate() {
        return templates.stream().anyMatch(MemberBinding::isUri);
    }

    /** The names that bind a certificate to a member at these URLs. One of them is enough. */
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

    private static boolean has(X509Certificate certificate, String name) {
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
