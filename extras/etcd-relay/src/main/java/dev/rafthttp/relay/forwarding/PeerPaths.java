package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.server.Request;

/**
 * The allowlist of request methods and paths: etcd's peer endpoints plus {@code --forward-paths}. Immutable.
 *
 * <p>The relay and the member must agree on which requests are streams, posts and snapshots. Otherwise a request could
 * bypass validation and arrive with the relay's certificate. Jetty's server, Jetty's client and different Go versions
 * treat escapes, dot segments, parameters and non-ASCII bytes differently, so paths that contain any of these are
 * rejected.
 */
public final class PeerPaths {
    /** The rule syntax, for error messages. */
    public static final String EXPECTED =
            "METHOD:/PATH or METHOD:/PATH/* with a path outside /raft, such as GET:/debug/pprof/*";

    private static final String ATTRIBUTE = Route.class.getName();
    private static final Pattern PATH = Pattern.compile("/[A-Za-z0-9._~/-]*");
    private static final Pattern NOT_CANONICAL = Pattern.compile("//|/\\.\\.?(/|$)");
    private static final Pattern QUERY = Pattern.compile("[A-Za-z0-9._~!$&'()*+,;=:@/?%-]*");
    private static final Pattern BROKEN_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");
    private static final Pattern RULE_SYNTAX = Pattern.compile("(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS):(.*)");

    /** WIRE: the endpoints that {@code newPeerHandler} registers in etcd 3.4 to 3.8. */
    private static final List<Rule> ETCD_RULES = List.of(
            new Rule("POST", Protocol.PIPELINE_PATH, Route.Kind.MESSAGE),
            new Rule("POST", Protocol.SNAPSHOT_PATH, Route.Kind.SNAPSHOT),
            new Rule("GET", Protocol.PROBING_PATH, Route.Kind.PEER_API),
            new Rule("GET", Protocol.VERSION_PATH, Route.Kind.PEER_API),
            new Rule("GET", Protocol.MEMBERS_PATH, Route.Kind.PEER_API),
            new Rule("GET", Protocol.DOWNGRADE_ENABLED_PATH, Route.Kind.PEER_API),
            new Rule("GET", "/members/hashkv", Route.Kind.PEER_API),
            new Rule("POST", "/members/promote/*", Route.Kind.PEER_API),
            new Rule("POST", "/leases", Route.Kind.PEER_API),
            new Rule("POST", "/leases/internal", Route.Kind.PEER_API));

    /** Allows only etcd's peer endpoints. */
    public static final PeerPaths ETCD = new PeerPaths(List.of(), false);

    private final List<Rule> extraRules;
    private final boolean allowsUploads;

    /** @param path an exact path, or a prefix if it ends with {@code /*} */
    private record Rule(String method, String path, Route.Kind kind) {
        boolean matchesPath(String other) {
            return path.endsWith("/*") ? other.startsWith(path.substring(0, path.length() - 1)) : path.equals(other);
        }
    }

    private PeerPaths(List<Rule> extraRules, boolean allowsUploads) {
        this.extraRules = extraRules;
        this.allowsUploads = allowsUploads;
    }

    /** Returns a copy that also allows resumable uploads, for use on the uplink. */
    public PeerPaths withUploads() {
        return new PeerPaths(extraRules, true);
    }

    /**
     * Returns a copy with an additional rule. Matching requests are forwarded without inspecting their bodies.
     *
     * @param rule a rule in the {@link #EXPECTED} syntax
     * @throws IllegalArgumentException if the rule is malformed
     */
    public PeerPaths with(String rule) {
        Matcher parts = RULE_SYNTAX.matcher(rule);
        String path = parts.matches() ? parts.group(2) : "";
        String plain = path.endsWith("/*") ? path.substring(0, path.length() - 1) : path;
        if (!isCanonical(plain) || isRaftPath(plain)) {
            throw new IllegalArgumentException("invalid path rule \"" + rule + "\": expected " + EXPECTED);
        }
        return new PeerPaths(
                Stream.concat(extraRules.stream(), Stream.of(new Rule(parts.group(1), path, Route.Kind.EXTRA)))
                        .toList(),
                allowsUploads);
    }

    /** Returns the request's route, and caches it in a request attribute. */
    public Route routeOf(Request request) {
        if (request.getAttribute(ATTRIBUTE) instanceof Route known) {
            return known;
        }
        Route route = route(request.getMethod(), request.getHttpURI());
        request.setAttribute(ATTRIBUTE, route);
        return route;
    }

    Route route(String method, HttpURI uri) {
        String path = Objects.requireNonNullElse(uri.getPath(), "");
        String query = uri.getQuery();
        String target = query == null ? path : path + "?" + query;
        boolean isQueryPlain = query == null
                || (QUERY.matcher(query).matches()
                        && !BROKEN_ESCAPE.matcher(query).find());
        if (!isCanonical(path) || !isQueryPlain || uri.getFragment() != null) {
            return Route.rejected(
                    RejectionReason.INVALID_PATH, "request target " + LogText.quoted(target) + " is not canonical");
        }
        if (path.equals(Protocol.STREAM_PATH) || path.startsWith(Protocol.STREAM_PATH + "/")) {
            return new Route(Route.Kind.STREAM, target, Optional.empty());
        }
        if (allowsUploads && (path.equals(Protocol.UPLOADS_PATH) || path.startsWith(Protocol.UPLOADS_PATH + "/"))) {
            return new Route(Route.Kind.UPLOAD, target, Optional.empty());
        }
        Optional<Rule> known =
                ETCD_RULES.stream().filter(rule -> rule.matchesPath(path)).findFirst();
        // Compare methods case-sensitively, because Jetty's client would forward "post" as "POST".
        boolean isAllowed = known.filter(rule -> rule.method.equals(method)).isPresent()
                || (!isRaftPath(path)
                        && extraRules.stream().anyMatch(rule -> rule.matchesPath(path) && rule.method.equals(method)));
        if (isAllowed) {
            return new Route(known.map(Rule::kind).orElse(Route.Kind.EXTRA), target, Optional.empty());
        }
        if (known.isEmpty()) {
            return Route.rejected(
                    RejectionReason.ofUnknownPath(path),
                    LogText.quoted(method + " " + path)
                            + " is not an etcd peer endpoint and is not listed in --forward-paths");
        }
        String allowed = known.get().method;
        return Route.rejected(Rejection.of(
                        RejectionReason.METHOD_NOT_ALLOWED,
                        "method " + LogText.quoted(method) + " is not allowed; use " + allowed)
                .withHeader("Allow", allowed));
    }

    private static boolean isCanonical(String path) {
        return PATH.matcher(path).matches() && !NOT_CANONICAL.matcher(path).find();
    }

    private static boolean isRaftPath(String path) {
        return path.equals(Protocol.PIPELINE_PATH) || path.startsWith(Protocol.PIPELINE_PATH + "/");
    }

    @Override
    public String toString() {
        return "etcd's paths" + (extraRules.isEmpty() ? "" : " and " + extraRules);
    }
}
