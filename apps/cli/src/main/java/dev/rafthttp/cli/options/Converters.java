package dev.rafthttp.cli.options;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.client.TrustedCa;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.SidecarAddress;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.tls.TlsVersion;
import java.io.IOException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;

/**
 * Type converters for option values. Converters throw {@link IllegalArgumentException} describing the expected syntax,
 * and {@link Commands} prepends the option name and value.
 */
public final class Converters {
    /** Splits a list and strips its items. The lookbehind keeps a long run of spaces from taking quadratic time. */
    public static final String COMMA = "(?:(?<!\\s)\\s++)?,\\s*+";

    /** Linux's PATH_MAX. Checking each parent of a much longer path takes quadratic time. */
    private static final int MAX_PATH_CHARACTERS = 4096;

    private static final String CLUSTER_ID = "1 to 16 hexadecimal digits, such as 8e9e05c52164694d";
    private static final String MEMBER_ID = CLUSTER_ID + "; a member ID cannot be 0";

    private Converters() {}

    /** Registers the default converter for each type. A {@link URI} is parsed as a peer URL by default. */
    static void register(CommandLine line) {
        line.registerConverter(Duration.class, Durations::parse)
                .registerConverter(Path.class, Converters::path)
                .registerConverter(URI.class, Converters::peerUrl)
                .registerConverter(NamedUrls.class, NamedUrls::parse)
                .registerConverter(MemberId.class, Converters::memberId)
                .registerConverter(ClusterId.class, text -> parse(text, ClusterId::parse, CLUSTER_ID))
                .registerConverter(ServerVersion.class, text -> parse(text, ServerVersion::parse, "MAJOR.MINOR.PATCH"))
                .registerConverter(TlsVersion.class, text -> parse(text, TlsVersion::parse, "TLS1.2 or TLS1.3"))
                .registerConverter(
                        MessageType.class, text -> parse(text, MessageType::valueOf, "a message type such as MsgApp"))
                .registerConverter(TokenFile.class, text -> read(text, TokenFile::read))
                .registerConverter(TrustedCa.class, text -> read(text, TrustedCa::read))
                .registerConverter(Dialect.class, choice(Dialect.values()))
                .registerConverter(Checksums.class, choice(Checksums.values()))
                .registerConverter(TransportOptions.Codec.class, choice(TransportOptions.Codec.values()))
                .registerConverter(Logs.Format.class, choice(Logs.Format.values()))
                .registerConverter(Logs.Threshold.class, choice(Logs.Threshold.values()));
    }

    /** Parses a hexadecimal member ID. */
    public static MemberId memberId(String text) {
        return parse(text, MemberId::parse, MEMBER_ID);
    }

    /** Rejects an empty path, which Java would resolve to the working directory. */
    static Path path(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("the path is empty; specify one, or omit the option");
        }
        if (text.length() > MAX_PATH_CHARACTERS) {
            throw new IllegalArgumentException(
                    "the path has " + text.length() + " characters (limit " + MAX_PATH_CHARACTERS + ")");
        }
        try {
            return Path.of(text);
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException(e.getReason(), e);
        }
    }

    static URI peerUrl(String text) {
        try {
            return HttpUrl.parsePeer(text.strip());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("expected " + HttpUrl.PEER_SYNTAX + "; " + e.getMessage(), e);
        }
    }

    /**
     * Applies a parser. If parsing fails, the parser's error message is replaced, because it might contain a sensitive
     * value.
     */
    public static <T> T parse(String text, Function<String, T> parser, String expected) {
        try {
            return parser.apply(text.strip());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("expected " + expected, e);
        }
    }

    /** Returns a case-insensitive converter for enum constants. */
    public static <E extends Enum<E>> ITypeConverter<E> choice(E[] constants) {
        return text -> Stream.of(constants)
                .filter(constant -> constant.name().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(Stream.of(constants)
                        .map(constant -> constant.name().toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining(", ", "expected one of ", ""))));
    }

    private interface FileReader<T> {
        T read(Path file) throws IOException;
    }

    private static <T> T read(String name, FileReader<T> reader) {
        try {
            return reader.read(path(name));
        } catch (IOException e) {
            throw new IllegalArgumentException(reason(e), e);
        }
    }

    /**
     * Describes a read failure. NoSuchFileException and AccessDeniedException need their own text, because their
     * message is only the file name.
     */
    public static String reason(Exception failure) {
        if (failure instanceof NoSuchFileException) {
            return "no such file";
        }
        return failure instanceof AccessDeniedException ? "permission denied" : String.valueOf(failure.getMessage());
    }

    /** Parses a size in bytes with an optional binary unit, such as {@code 64MiB}. */
    public static final class Size implements ITypeConverter<Long> {
        private static final Pattern SIZE = Pattern.compile("(\\d{1,18})(|KiB|MiB|GiB|TiB)");
        private static final List<String> UNITS = List.of("", "KiB", "MiB", "GiB", "TiB");

        @Override
        public Long convert(String text) {
            Matcher size = SIZE.matcher(text.strip());
            if (!size.matches()) {
                throw new IllegalArgumentException("expected an integer with an optional unit: KiB, MiB, GiB or TiB");
            }
            long number = Long.parseLong(size.group(1));
            int shift = 10 * UNITS.indexOf(size.group(2));
            if (number > Long.MAX_VALUE >> shift) {
                throw new IllegalArgumentException("size exceeds the maximum of " + Long.MAX_VALUE + " bytes");
            }
            return number << shift;
        }
    }

    /** Parses the HTTP API address of a sidecar or relay. */
    public static final class ApiAddress implements ITypeConverter<URI> {
        @Override
        public URI convert(String text) {
            return text.startsWith(SidecarAddress.UNIX + ":")
                    ? parse(text, SidecarAddress::unix, SidecarAddress.EXPECTED_UNIX)
                    : peerUrl(text);
        }
    }

    /** Parses a URL without further validation. Used for options whose URLs are validated later. */
    static final class AnyUrl implements ITypeConverter<URI> {
        @Override
        public URI convert(String text) {
            return parse(text, URI::create, "a URL, with special characters percent-encoded");
        }
    }
}
