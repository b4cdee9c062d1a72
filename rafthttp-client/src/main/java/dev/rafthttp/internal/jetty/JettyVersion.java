package dev.rafthttp.internal.jetty;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks the version of Jetty, which a user's build may have replaced, before a missing method fails in the middle of a stream. */
final class JettyVersion {
    private static final String LINE = "12.1";

    /** The oldest that the tests run on; docs/reference/versioning.md. */
    private static final int OLDEST_PATCH = 4;

    private static final Pattern RELEASE = Pattern.compile("(\\d+\\.\\d+)\\.(\\w+).*");

    private JettyVersion() {}

    /**
     * @param found Jetty's version. In a jar that was repackaged without its manifest, Jetty knows only its line, as in {@code
     *     12.1.z-SNAPSHOT}
     * @throws IllegalStateException if it is not supported
     */
    static void check(String found) {
        Matcher version = RELEASE.matcher(found);
        if (version.matches() && (!version.group(1).equals(LINE) || isTooOld(version.group(2)))) {
            throw new IllegalStateException(
                    "rafthttp needs Jetty " + LINE + "." + OLDEST_PATCH + " or a later " + LINE
                            + ".x, but found Jetty " + found
                            + ": import jetty-bom and jetty-ee11-bom in such a version, or with Spring Boot set the property jetty.version");
        }
    }

    private static boolean isTooOld(String patch) {
        return patch.matches("\\d{1,9}") && Integer.parseInt(patch) < OLDEST_PATCH;
    }
}
