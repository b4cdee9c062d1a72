package dev.rafthttp;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The semantic version that members announce to each other. Only {@code major.minor} determines compatibility.
 *
 * <p>etcd panics when it receives a malformed version, so this type cannot represent one.
 *
 * @param major 0 to 999,999,999
 * @param minor 0 to 999,999,999
 * @param patch 0 to 999,999,999
 */
public record ServerVersion(int major, int minor, int patch) {
    /** The version assumed for a member that sends no version header. That header was added after etcd 2.0. */
    public static final ServerVersion UNANNOUNCED = new ServerVersion(2, 0, 0);

    /** The lowest version that a member announces or accepts; etcd's {@code MinClusterVersion}. */
    public static final ServerVersion MIN_CLUSTER = new ServerVersion(3, 0, 0);

    /** The version that a transport announces by default. */
    public static final ServerVersion DEFAULT = new ServerVersion(3, 6, 0);

    /** The maximum value of a version component. It matches the nine digits that {@link #parse} accepts. */
    private static final int MAX_NUMBER = 999_999_999;

    private static final Pattern SEMVER =
            Pattern.compile("v?(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})(?:-[0-9A-Za-z.-]+)?(?:\\+[0-9A-Za-z.-]+)?");

    /**
     * Creates a version.
     *
     * @throws IllegalArgumentException if a number is out of range
     */
    public ServerVersion {
        check("major", major);
        check("minor", minor);
        check("patch", patch);
    }

    private static void check(String component, int number) {
        if (number < 0 || number > MAX_NUMBER) {
            throw new IllegalArgumentException(
                    component + " version " + number + " is out of range: must be between 0 and " + MAX_NUMBER);
        }
    }

    /**
     * Parses {@code major.minor.patch}, ignoring a leading {@code v} and any pre-release or build suffix.
     *
     * @throws IllegalArgumentException if {@code text} is malformed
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
     * Parses a version header, or returns {@link #UNANNOUNCED} if the value is null or empty.
     *
     * @throws IllegalArgumentException if {@code value} is malformed
     */
    public static ServerVersion ofHeader(@Nullable String value) {
        return value == null || value.isEmpty() ? UNANNOUNCED : parse(value);
    }

    /**
     * Removes a leading {@code v} from a version string, because etcd panics if it receives a version with that prefix.
     */
    public static String withoutPrefix(String text) {
        return text.startsWith("v") ? text.substring(1) : text;
    }

    /** Returns whether {@link #parse} accepts the text. */
    public static boolean isWellFormed(String text) {
        return SEMVER.matcher(text).matches();
    }

    /** Returns whether this version is lower than the other, comparing only {@code major.minor}. */
    public boolean isBefore(ServerVersion other) {
        return major != other.major ? major < other.major : minor < other.minor;
    }

    @Override
    public String toString() {
        return major + "." + minor + "." + patch;
    }
}
