package dev.rafthttp.internal.snapshot;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Formats and parses upload headers. Headers without the X-Rafthttp prefix are defined by the IETF draft on resumable
 * uploads and by RFC 9530, and use the structured field syntax of RFC 8941.
 */
public final class UploadHeaders {
    /**
     * Offer request header that identifies the snapshot: {@code [GROUP/]TERM-INDEX[;inline]}, with decimal numbers.
     * {@code inline} means that the data is the message's {@code snapshot.data} field.
     */
    public static final String SNAPSHOT = "X-Rafthttp-Snapshot";

    /** Optional offer request header: the term of the MsgSnap, in decimal. Its absence means 0. */
    public static final String SENDER_TERM = "X-Rafthttp-Sender-Term";

    /**
     * Header of an offer's response and of a completion: the digest of the bytes before {@link #OFFSET}. RFC 9530's
     * {@code Repr-Digest} has no name for XXH3.
     */
    public static final String DIGEST = "X-Rafthttp-Digest";

    public static final String LENGTH = "Upload-Length";
    public static final String OFFSET = "Upload-Offset";
    public static final String COMPLETE = "Upload-Complete";
    public static final String CONTENT_DIGEST = "Content-Digest";

    /** Offer response header: the supported compression algorithms for the blocks of a part. */
    public static final String ACCEPT_ENCODING = "Accept-Encoding";

    /** The content type of a part. */
    public static final String PARTIAL_UPLOAD = "application/partial-upload";

    public static final String TRUE = "?1";
    public static final String FALSE = "?0";

    private static final Pattern NUMBER = Pattern.compile("\\d{1,15}");
    private static final Pattern TERM = Pattern.compile("\\d{1,20}");
    private static final Pattern TERM_AND_INDEX =
            Pattern.compile("(?:([1-9]\\d{0,19})/)?(\\d{1,20})-(\\d{1,20})(;inline)?");
    private static final Pattern LOCATION = Pattern.compile(".*" + Protocol.UPLOADS_PATH + "/([A-Za-z0-9-]{1,64})");
    private static final Pattern XXH3_128 = Pattern.compile("[0-9a-f]{32}");

    /** Matches one member of an RFC 8941 dictionary. */
    private static final Pattern CHECKSUM =
            Pattern.compile("(?:.*,\\s*)?crc32c=:([A-Za-z0-9+/]{6})(?:==)?:\\s*(?:[,;].*)?");

    private final Function<String, @Nullable String> header;

    /**
     * Creates a parser. Its methods throw {@link IllegalArgumentException} for a missing or malformed header.
     *
     * @param header returns the value of a header, or null
     */
    public UploadHeaders(Function<String, @Nullable String> header) {
        this.header = header;
    }

    public static String snapshot(Offer offer) {
        String group = offer.group() == Envelope.NO_GROUP ? "" : Long.toUnsignedString(offer.group()) + "/";
        return group + Long.toUnsignedString(offer.term()) + "-" + Long.toUnsignedString(offer.index())
                + (offer.inline() ? ";inline" : "");
    }

    public static String location(String id) {
        return Protocol.UPLOADS_PATH + "/" + id;
    }

    /** Returns the {@link #CONTENT_DIGEST} value for a body. */
    public static String crc32c(List<ByteBuffer> body) {
        return "crc32c=:" + Base64.getEncoder().encodeToString(checksum(body)) + ":";
    }

    private static byte[] checksum(List<ByteBuffer> body) {
        CRC32C checksum = new CRC32C();
        body.forEach(piece -> checksum.update(piece.duplicate()));
        return ByteBuffer.allocate(Integer.BYTES)
                .putInt((int) checksum.getValue())
                .array();
    }

    /** Returns whether {@link #CONTENT_DIGEST} contains a CRC32C for {@link #isDamaged} to verify. */
    public boolean hasChecksum() {
        return contentDigest().contains("crc32c");
    }

    private String contentDigest() {
        return Objects.requireNonNullElse(header.apply(CONTENT_DIGEST), "");
    }

    /**
     * Returns whether a body does not match the CRC32C in {@link #CONTENT_DIGEST}. Other digest algorithms are ignored.
     */
    public boolean isDamaged(List<ByteBuffer> body) {
        Matcher stated = CHECKSUM.matcher(contentDigest());
        return hasChecksum()
                && !(stated.matches() && Arrays.equals(Base64.getDecoder().decode(stated.group(1)), checksum(body)));
    }

    /** Parses an offer request. */
    public Offer offer() {
        String expected = "TERM-INDEX or GROUP/TERM-INDEX (unsigned 64-bit decimal integers)";
        Matcher name = match(SNAPSHOT, TERM_AND_INDEX, expected);
        long length = number(LENGTH);
        long senderTerm = header.apply(SENDER_TERM) == null ? 0 : senderTerm();
        try {
            long group = name.group(1) == null ? Envelope.NO_GROUP : Long.parseUnsignedLong(name.group(1));
            return new Offer(
                    group,
                    senderTerm,
                    Long.parseUnsignedLong(name.group(2)),
                    Long.parseUnsignedLong(name.group(3)),
                    length,
                    name.group(4) != null);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(SNAPSHOT + " " + name.group() + ": expected " + expected, e);
        }
    }

    private long senderTerm() {
        String expected = "an unsigned 64-bit decimal integer";
        try {
            return Long.parseUnsignedLong(match(SENDER_TERM, TERM, expected).group());
        } catch (NumberFormatException e) {
            throw invalid(SENDER_TERM, expected);
        }
    }

    /** Parses the response to an offer. */
    public Accepted accepted() {
        return new Accepted(
                match("Location", LOCATION, location("ID")).group(1),
                offset(),
                digest(),
                List.of(Objects.requireNonNullElse(header.apply(ACCEPT_ENCODING), "")
                        .strip()
                        .toLowerCase(Locale.ROOT)
                        .split("[\\s,]+")));
    }

    /** Returns whether a {@code PATCH} completes its upload. */
    public boolean isComplete() {
        String value = header.apply(COMPLETE);
        if (!TRUE.equals(value) && !FALSE.equals(value)) {
            throw invalid(COMPLETE, TRUE + " or " + FALSE);
        }
        return TRUE.equals(value);
    }

    public long offset() {
        return number(OFFSET);
    }

    public String digest() {
        return match(DIGEST, XXH3_128, "32 lowercase hexadecimal digits").group();
    }

    private long number(String name) {
        return Long.parseLong(
                match(name, NUMBER, "a decimal number of up to 15 digits").group());
    }

    private Matcher match(String name, Pattern form, String expected) {
        Matcher matcher = form.matcher(Objects.requireNonNullElse(header.apply(name), ""));
        if (!matcher.matches()) {
            throw invalid(name, expected);
        }
        return matcher;
    }

    private IllegalArgumentException invalid(String name, String expected) {
        return new IllegalArgumentException(name + " " + LogText.quoted(header.apply(name)) + ": expected " + expected);
    }
}
