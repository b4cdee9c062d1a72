package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.LogText;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.server.Request;

/**
 * The requests that a relay lets through: etcd's peer paths with their methods, and those that an option adds. Immutable.
 *
 * <p>A request that the member takes for a stream, a post or a snapshot must be one to the relay too. Otherwise it would pass
 * every check, and arrive with the relay's certificate. Jetty's server, its client, and each version of Go differ in how they
 * treat escapes, dot segments, parameters and bytes beyond ASCII. So only paths without any of these are accepted.
 */
public final class PeerPaths {
    /** The form of a further path, for messages. */
    public static final String EXPECTED = "METHOD:/PATH or METHOD:/PATH/*, not below /raft, as in GET:/debug/pprof/*";

    private static final String ATTRIBUTE = Route.class.getName();
    private static final Pattern PATH = Pattern.compile("/[A-Za-z0-9._~/-]*");
    private static final Pattern NOT_CANONICAL = Pattern.compile("//|/\\.\\.?(/|$)");
    private static final Pattern QUERY = Pattern.compile("[A-Za-z0-9._~!$&'()*+,;=:@/?%-]*");
    private static final Pattern BROKEN_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");
    private static final Pattern FURTHER = Pattern.compile("(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS):(.*)");

    /** WIRE: the handlers of etcd's {@code newPeerHandler}, 3.4 to 3.8. */
    private static final List<Rule> OF_ETCD = List.of(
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

    /** Only the paths of etcd. */
    public static final PeerPaths ETCD = new PeerPaths(List.of(), false);

    private final List<Rule> further;
    private final boolean takesUploads;

    /** @param path with {@code /*} at its end for all paths below */
    private record Rule(String method, String path, Route.Kind kind) {
        boolean covers(String other) {
            return path.endsWith("/*") ? other.startsWith(path.substring(0, path.length() - 1)) : path.equals(other);
        }
    }

    private PeerPaths(List<Rule> further, boolean takesUploads) {
        this.further = further;
        this.takesUploads = takesUploads;
    }

    /** A copy that also has the paths of resumable uploads, for the uplink. */
    public PeerPaths withUploads() {
        return new PeerPaths(further, true);
    }

    /**
     * A copy that also forwards some requests, without looking at their bodies.
     *
     * @param rule as {@link #EXPECTED} says
     * @throws IllegalArgumentException if it has another form
     */
    public PeerPaths with(String rule) {
        Matcher parts = FURTHER.matcher(rule);
        String path = parts.matches() ? parts.group(2) : "";
        String plain = path.endsWith("/*") ? path.substring(0, path.length() - 1) : path;
        if (!isCanonical(plain) || isOfRaft(plain)) {
            throw new IllegalArgumentException("\"" + rule + "\": expected " + EXPECTED);
        }
        return new PeerPaths(
                Stream.concat(further.stream(), Stream.of(new Rule(parts.group(1), path, Route.Kind.EXTRA)))
                        .toList(),
                takesUploads);
    }

    /** The route of a request, which is kept with it. */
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
            return Route.refused(
                    Refusal.INVALID_PATH, "the target " + LogText.quoted(target) + " is not in its plain form");
        }
        if (path.equals(Protocol.STREAM_PATH) || path.startsWith(Protocol.STREAM_PATH + "/")) {
            return new Route(Route.Kind.STREAM, target, Optional.empty());
        }
        if (takesUploads && (path.equals(Protocol.UPLOADS_PATH) || path.startsWith(Protocol.UPLOADS_PATH + "/"))) {
            return new Route(Route.Kind.UPLOAD, target, Optional.empty());
        }
        Optional<Rule> known =
                OF_ETCD.stream().filter(rule -> rule.covers(path)).findFirst();
        // With the case of its letters, because Jetty's client would send "post" on as "POST".
        boolean isAllowed = known.filter(rule -> rule.method.equals(method)).isPresent()
                || (!isOfRaft(path)
                        && further.stream().anyMatch(rule -> rule.covers(path) && rule.method.equals(method)));
        if (isAllowed) {
            return new Route(known.map(Rule::kind).orElse(Route.Kind.EXTRA), target, Optional.empty());
        }
        if (known.isEmpty()) {
            return Route.refused(
                    Refusal.ofUnknownPath(path),
                    LogText.quoted(method + " " + path)
                            + " is not a request of etcd's members, nor in --forward-paths");
        }
        String allowed = known.get().method;
        return new Route(
                Route.Kind.REFUSED,
                "",
                Optional.of(new Route.Rejection(
                        Refusal.METHOD_NOT_ALLOWED,
                        "the method " + LogText.quoted(method) + " is not " + allowed,
                        Optional.of(allowed))));
    }

    private static boolean isCanonical(String path) {
        return PATH.matcher(path).matches() && !NOT_CANONICAL.matcher(path).find();
    }

    private static boolean isOfRaft(String path) {
        return path.equals(Protocol.PIPELINE_PATH) || path.startsWith(Protocol.PIPELINE_PATH + "/");
    }

    @Override
    public String toString() {
        return "etcd's paths" + (further.isEmpty() ? "" : " and " + further);
    }
}
