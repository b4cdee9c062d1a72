package dev.rafthttp;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A semantic version, which members announce to each other. Only {@code major.minor} decides whether members are
 * compatible.
 *
 * <p>WIRE: an etcd member that receives a malformed version panics, and its process ends. So no malformed version can
 * be constructed.
 *
 * @param major 0 to 999,999,999
 * @param minor 0 to 999,999,999
 * @param patch 0 to 999,999,999
 */
public record ServerVersion(int major, int minor, int patch) {
    /** The version of a member that announces none: etcd 2.0, which did not have the header yet. */
    public static final ServerVersion UNANNOUNCED = new ServerVersion(2, 0, 0);

    /**
     * The lowest version that a member announces or accepts. WIRE: etcd's {@code MinClusterVersion}; from 3.0 on, etcd
     * works with no member below it.
     */
    public static final ServerVersion MIN_CLUSTER = new ServerVersion(3, 0, 0);

    /** The version that a transport announces unless it is configured otherwise. */
    public static final ServerVersion DEFAULT = new ServerVersion(3, 6, 0);

    /** The largest number with nine digits, which is the most that {@link #parse} reads. */
    private static final int MAX_NUMBER = 999_999_999;

    private static final Pattern SEMVER =
            Pattern.compile("v?(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})(?:-[0-9A-Za-z.-]+)?(?:\\+[0-9A-Za-z.-]+)?");

    /** @throws IllegalArgumentException if a number is out of its range */
    public ServerVersion {
        check("major", major);
        check("minor", minor);
        check("patch", patch);
    }

    private static void check(String what, int number) {
        if (number < 0 || number > MAX_NUMBER) {
            throw new IllegalArgumentException(what + " version number is " + number + ", not in 0 to " + MAX_NUMBER);
        }
    }

    /**
     * Reads {@code major.minor.patch}; a leading {@code v} and a pre-release or build suffix are allowed and ignored.
     *
     * @throws IllegalArgumentException if {@code text} is not of that form
     */
    public static ServerVersion parse(String text) {
        Matcher matcher = SEMVER.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("version \"" + text + "\" is not of the form major.minor.patch");
        }
        return new ServerVersion(
                Integer.parseInt(matcher.group(1)),
                Integer.parseInt(matcher.group(2)),
                Integer.parseInt(matcher.group(3)));
    }

    /**
     * Reads a header with a version; {@link #UNANNOUNCED} if it is missing or empty.
     *
     * @throws IllegalArgumentException as {@link #parse}
     */
    public static ServerVersion ofHeader(@Nullable String value) {
        return value == null || value.isEmpty() ? UNANNOUNCED : parse(value);
    }

    /** WIRE: a well-formed version as it may be passed on. etcd panics at a leading {@code v}. */
    public static String withoutPrefix(String text) {
        return text.startsWith("v") ? text.substring(1) : text;
    }

    /** Whether {@link #parse} can read a text. */
    public static boolean isWellFormed(String text) {
        return SEMVER.matcher(text).matches();
    }

    /** Whether this version's {@code major.minor} is lower than the other's. */
    public boolean isBefore(ServerVersion other) {
        return major != other.major ? major < other.major : minor < other.minor;
    }

    @Override
    public String toString() {
        return major + "." + minor + "." + patch;
    }
}
