package dev.rafthttp.relay.forwarding;

import dev.rafthttp.Protocol;
import dev.rafthttp.member.ServerVersion;
import dev.rafthttp.peer.Refusal;
import dev.rafthttp.runtime.LogText;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;

/**
 * Decides by its headers whether a request may go on. A request that the member takes for a stream, a post or a snapshot
 * must be one to the relay too. Otherwise it would pass every check, and arrive with the relay's certificate.
 */
final class RequestRules {
    private static final Pattern ESCAPE = Pattern.compile("%(\\p{XDigit}{2})");

    /** WIRE: etcd reads the bodies at these paths into memory, in some versions without a limit. */
    private static final Set<String> READ_WHOLE = Set.of("/leases", "/leases/internal", "/members/hashkv");

    /** WIRE: the limit of the versions that have one. Members send a few bytes, and always say how many. */
    private static final int MAX_BODY_BYTES = 64 << 10;

    private RequestRules() {}

    /** Why a request that is no stream to the relay is refused; empty if it is not. */
    static Optional<Refused> check(Request request) {
        String path = Objects.requireNonNullElse(request.getHttpURI().getPath(), "");
        String meant = unescaped(path);
        boolean bringsMessage = meant.equals(Protocol.PIPELINE_PATH) || meant.equals(Protocol.SNAPSHOT_PATH);
        if (meant.startsWith(Protocol.STREAM_PATH + "/") || (bringsMessage && !meant.equals(path))) {
            return Optional.of(new Refused(
                    Refusal.INVALID_PATH, "the path " + LogText.quoted(path) + " is not in its plain form"));
        }
        if (!bringsMessage) {
            return READ_WHOLE.contains(meant) ? checkLength(request) : Optional.empty();
        }
        // Jetty's client would send "post" on as "POST".
        if (!request.getMethod().equals("POST")) {
            return Optional.of(new Refused(
                    Refusal.METHOD_NOT_ALLOWED, "the method " + LogText.quoted(request.getMethod()) + " is not POST"));
        }
        return checkVersions(request);
    }

    /** WIRE: etcd 3.4 chooses its handler after it has decoded every escape, also that of a slash. Jetty keeps that one. */
    private static String unescaped(String path) {
        return ESCAPE.matcher(path)
                .replaceAll(escape ->
                        Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(escape.group(1)))));
    }

    private static Optional<Refused> checkLength(Request request) {
        boolean isChunked = request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
        if (!isChunked && request.getLength() <= MAX_BODY_BYTES) {
            return Optional.empty();
        }
        return Optional.of(new Refused(
                Refusal.POST_TOO_LARGE,
                (isChunked ? "a chunked body" : request.getLength() + " bytes")
                        + ": expected a Content-Length of at most " + MAX_BODY_BYTES));
    }

    /** WIRE: etcd panics at a malformed version. An empty one is none to it. */
    private static Optional<Refused> checkVersions(Request request) {
        for (String header : List.of(Protocol.SERVER_VERSION, Protocol.MIN_CLUSTER_VERSION)) {
            for (String version : request.getHeaders().getValuesList(header)) {
                if (!version.isEmpty() && !ServerVersion.isWellFormed(version)) {
                    return Optional.of(new Refused(
                            Refusal.INCOMPATIBLE_VERSION,
                            header + " " + LogText.quoted(version) + " is not major.minor.patch"));
                }
            }
        }
        return Optional.empty();
    }
}
