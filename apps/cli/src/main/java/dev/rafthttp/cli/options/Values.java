package dev.rafthttp.cli.options;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads options with one value each. The result is empty if the option is not given, or its value is wrong. */
public final class Values {
    /** What an ID looks like, for messages. */
    public static final String ID = "1 to 16 hexadecimal digits, as in 8e9e05c52164694d";

    private Values() {}

    /** Reads {@code http://HOST:PORT}. */
    public static Optional<URI> url(String option, @Nullable String text, ValidationErrors errors) {
        return url(option, text, HttpUrl::parse, HttpUrl.EXPECTED, errors);
    }

    /** Reads {@code http://HOST:PORT} or {@code https://HOST:PORT}. */
    public static Optional<URI> peerUrl(String option, @Nullable String text, ValidationErrors errors) {
        return url(option, text, HttpUrl::parsePeer, HttpUrl.EXPECTED_OF_PEER, errors);
    }

    private static Optional<URI> url(
            String option,
            @Nullable String text,
            Function<String, URI> value,
            String expected,
            ValidationErrors errors) {
        if (text == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(value.apply(text));
        } catch (IllegalArgumentException e) {
            errors.add(option, text, expected, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** Reads a cluster's ID. */
    public static Optional<ClusterId> clusterId(String option, @Nullable String text, ValidationErrors errors) {
        return parse(option, text, ClusterId::parse, ID, errors);
    }

    /** Reads a member's ID. */
    public static Optional<MemberId> memberId(String option, @Nullable String text, ValidationErrors errors) {
        return parse(option, text, MemberId::parse, ID, errors);
    }

    /** Reads the path of a file or directory, which need not exist. */
    public static Optional<Path> path(String option, @Nullable String text, String expected, ValidationErrors errors) {
        return parse(option, text, Path::of, expected, errors);
    }

    /** Reads the CAs that a client of a sidecar's or relay's API trusts, or a sidecar that is a client of its node. */
    public static Optional<TrustedCa> trustedCa(String option, @Nullable String text, ValidationErrors errors) {
        String expected = "a PEM file with the certificates of CAs";
        return path(option, text, expected, errors).flatMap(file -> {
            try {
                return Optional.of(TrustedCa.read(file));
            } catch (IOException e) {
                errors.add(option, file.toString(), expected + "; but " + e.getMessage());
                return Optional.empty();
            }
        });
    }

    /** Reads the token in a file. */
    public static Optional<TokenFile> token(String option, @Nullable String text, ValidationErrors errors) {
        String expected = "a file with a token";
        return path(option, text, expected, errors).flatMap(file -> {
            try {
                return Optional.of(TokenFile.read(file));
            } catch (IOException e) {
                errors.add(option, file.toString(), expected + ", not: " + e.getMessage());
                return Optional.empty();
            }
        });
    }

    /** Reads {@code true} or {@code false}. */
    public static Optional<Boolean> bool(String option, @Nullable String text, ValidationErrors errors) {
        return parse(option, text, Values::bool, "true or false", errors);
    }

    private static boolean bool(String text) {
        return switch (text) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException(text);
        };
    }

    /**
     * Reads a whole number.
     *
     * @param otherwise if the option is not given, or is invalid
     */
    public static int number(
            String option, @Nullable String text, int least, int most, int otherwise, ValidationErrors errors) {
        if (text == null) {
            return otherwise;
        }
        if (text.strip().matches("\\d{1,9}")) {
            int number = Integer.parseInt(text.strip());
            if (number >= least && number <= most) {
                return number;
            }
        }
        errors.add(option, text, "a number from " + least + " to " + most);
        return otherwise;
    }

    /** Reads a duration as etcd's options have it, from 1 ms to an hour. */
    public static Optional<Duration> duration(String option, @Nullable String text, ValidationErrors errors) {
        return Durations.read(option, text, errors);
    }

    /**
     * Reads a value of any type.
     *
     * @param value reads it, or throws an IllegalArgumentException
     * @param expected what a right value looks like
     */
    public static <T> Optional<T> parse(
            String option, @Nullable String text, Function<String, T> value, String expected, ValidationErrors errors) {
        if (text == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(value.apply(text));
        } catch (IllegalArgumentException e) {
            errors.add(option, text, expected);
            return Optional.empty();
        }
    }
}
