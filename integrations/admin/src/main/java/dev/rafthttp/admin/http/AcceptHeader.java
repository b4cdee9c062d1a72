package dev.rafthttp.admin.http;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Negotiates the response media type from the {@code Accept} header (RFC 9110, section 12.5.1). */
public final class AcceptHeader {
    private static final Pattern QUALITY = Pattern.compile(";\\s*q\\s*=\\s*([01](\\.[0-9]{0,3})?)\\s*(;|$)");

    /** Media range specificity, in ascending order: full wildcard, subtype wildcard, exact match. */
    private static final int ANY = 1;

    private static final int ANY_SUBTYPE = 2;
    private static final int EXACT = 3;

    private AcceptHeader() {}

    /** Selects the best offered media type, or responds with 406 if none is acceptable. */
    public static Optional<String> negotiate(Request request, Response response, Callback callback, String... offered) {
        Optional<String> type = of(request, offered);
        if (type.isEmpty()) {
            String accept = request.getHeaders().get(HttpHeader.ACCEPT);
            String error =
                    "unsupported Accept header \"" + accept + "\"; supported types: " + String.join(", ", offered);
            Json.error(response, callback, HttpStatus.NOT_ACCEPTABLE_406, error);
        }
        return type;
    }

    /**
     * Returns the best offered media type, or the first if the header is absent. Returns empty if no type is acceptable
     * or the header is malformed.
     */
    static Optional<String> of(Request request, String... offered) {
        List<String> ranges;
        try {
            ranges = request.getHeaders().getCSV(HttpHeader.ACCEPT, false);
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
        if (ranges.isEmpty()) {
            return Optional.of(offered[0]);
        }
        Optional<String> best = Optional.empty();
        double bestQuality = 0;
        for (String type : offered) {
            double quality = quality(type, ranges);
            if (quality > bestQuality) {
                best = Optional.of(type);
                bestQuality = quality;
            }
        }
        return best;
    }

    /** Returns the quality value of the most specific matching range, or 0 if none matches. */
    private static double quality(String type, List<String> ranges) {
        String wildcard = type.substring(0, type.indexOf('/')) + "/*";
        int highest = 0;
        double quality = 0;
        for (String range : ranges) {
            String lower = range.toLowerCase(Locale.ROOT);
            int specificity = specificity(lower.split(";", 2)[0].strip(), type, wildcard);
            if (specificity > highest) {
                highest = specificity;
                Matcher given = QUALITY.matcher(lower);
                quality = given.find() ? Double.parseDouble(given.group(1)) : 1;
            }
        }
        return quality;
    }

    private static int specificity(String range, String type, String wildcard) {
        if (range.equals(type)) {
            return EXACT;
        }
        if (range.equals(wildcard)) {
            return ANY_SUBTYPE;
        }
        return range.equals("*/*") ? ANY : 0;
    }
}
