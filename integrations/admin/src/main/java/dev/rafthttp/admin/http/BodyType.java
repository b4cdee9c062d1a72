package dev.rafthttp.admin.http;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.MimeTypes;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/** Validates the {@code Content-Type} and {@code Content-Encoding} request headers. */
final class BodyType {
    private BodyType() {}

    /**
     * Checks that the request body has a supported media type and no content encoding.
     *
     * @param supported the supported media types; the first is the default if {@code Content-Type} is absent
     * @return the media type of the body
     * @throws RejectedRequestException if the media type or encoding is unsupported
     */
    static String check(Request request, String... supported) {
        String expected = String.join(" or ", supported);
        Optional<String> encoding = encoding(request);
        if (encoding.isPresent()) {
            throw RejectedRequestException.unsupported("unsupported Content-Encoding \"" + encoding.get()
                    + "\"; send the request body uncompressed, as " + expected);
        }
        List<String> given = request.getHeaders().getValuesList(HttpHeader.CONTENT_TYPE);
        if (given.isEmpty()) {
            return supported[0];
        }
        String type = String.valueOf(given.get(0));
        String bare = type.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        @Nullable String charset = MimeTypes.getCharsetFromContentType(type);
        boolean isUtf8 = charset == null || charset.equalsIgnoreCase("utf-8");
        if (given.size() > 1 || !List.of(supported).contains(bare) || !isUtf8) {
            throw RejectedRequestException.unsupported("unsupported Content-Type " + String.join(", ", given)
                    + ": expected " + expected + (isUtf8 ? "" : " in UTF-8"));
        }
        return bare;
    }

    /** Returns the content encoding, or empty for the identity encoding. */
    private static Optional<String> encoding(Request request) {
        return request.getHeaders().getFields(HttpHeader.CONTENT_ENCODING).stream()
                .map(HttpField::getValue)
                .map(String::valueOf)
                .filter(value -> !value.strip().equalsIgnoreCase("identity"))
                .findFirst();
    }
}
