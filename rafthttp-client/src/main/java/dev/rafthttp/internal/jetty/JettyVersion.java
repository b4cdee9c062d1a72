package dev.rafthttp.internal.jetty;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the Jetty version at startup, because an application's build may override it.
 *
 * <p>The event loop relies on unspecified behavior (docs/design/jetty.md), which any release could change. Untested
 * patch releases are still accepted, with a warning: rejecting them would block Jetty's security fixes.
 */
final class JettyVersion {
    private static final Logger LOG = LoggerFactory.getLogger(JettyVersion.class);

    private static final String MINOR_VERSION = "12.1";
    private static final int OLDEST_PATCH = 4;

    /** Raise this together with the version in the POM, once {@code JettyAssumptionsTest} passes. */
    private static final int NEWEST_TESTED_PATCH = 14;

    /**
     * Matches a Jetty version. The patch number is optional, because Jetty reports a version such as {@code
     * 12.1.z-SNAPSHOT} if it is repackaged without its manifest.
     */
    private static final Pattern RELEASE = Pattern.compile("(\\d+\\.\\d+)\\.(\\d{1,9})?.*");

    private static final AtomicBoolean WARNED = new AtomicBoolean();

    enum Support {
        TESTED,
        UNTESTED,
        UNSUPPORTED,
        UNKNOWN
    }

    private JettyVersion() {}

    /** Throws {@link IllegalStateException} for an unsupported version, and warns once about an untested one. */
    static void check(String version) {
        Support support = support(version);
        if (support == Support.UNSUPPORTED) {
            throw new IllegalStateException("rafthttp needs Jetty " + MINOR_VERSION + "." + OLDEST_PATCH
                    + " or a later " + MINOR_VERSION
                    + ".x release, but found Jetty " + version
                    + "; import jetty-bom and jetty-ee11-bom with a supported"
                    + " version, or set the jetty.version property in Spring Boot");
        }
        if (support == Support.UNTESTED && !WARNED.getAndSet(true)) {
            LOG.warn(
                    "Jetty {} is newer than the latest tested version ({}.{})",
                    version,
                    MINOR_VERSION,
                    NEWEST_TESTED_PATCH);
        }
    }

    static Support support(String version) {
        Matcher release = RELEASE.matcher(version);
        if (!release.matches()) {
            return Support.UNKNOWN;
        }
        if (!release.group(1).equals(MINOR_VERSION)) {
            return Support.UNSUPPORTED;
        }
        if (release.group(2) == null) {
            return Support.UNKNOWN;
        }
        int patch = Integer.parseInt(release.group(2));
        if (patch < OLDEST_PATCH) {
            return Support.UNSUPPORTED;
        }
        return patch <= NEWEST_TESTED_PATCH ? Support.TESTED : Support.UNTESTED;
    }
}
