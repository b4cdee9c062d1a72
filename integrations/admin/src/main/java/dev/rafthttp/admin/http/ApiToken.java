package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.TokenFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The token required in the {@code Authorization: Bearer} header. Its value is never logged. */
final class ApiToken {
    private static final Logger LOG = LoggerFactory.getLogger(ApiToken.class);

    private static final String SCHEME = "Bearer ";

    /**
     * Permissions that would let other users read or replace the token. Group read access is allowed because Kubernetes
     * mounts secrets that way.
     */
    private static final Set<PosixFilePermission> INSECURE_PERMISSIONS =
            Set.of(PosixFilePermission.GROUP_WRITE, PosixFilePermission.OTHERS_READ, PosixFilePermission.OTHERS_WRITE);

    private final TokenFile token;

    ApiToken(TokenFile token) {
        this.token = token;
    }

    /**
     * Logs a warning if the token file is world-readable, or writable by anyone but its owner. Follows symbolic links,
     * and skips file systems without POSIX permissions.
     */
    void warnIfFileIsInsecure() {
        Path file = token.path();
        try {
            Set<PosixFilePermission> mode = Files.getPosixFilePermissions(file);
            if (!Collections.disjoint(mode, INSECURE_PERMISSIONS)) {
                LOG.warn(
                        "token file {} is accessible to other local users (mode {});" + " restrict it with chmod 600",
                        file,
                        PosixFilePermissions.toString(mode));
            }
        } catch (UnsupportedOperationException e) {
            LOG.debug("skipping permission check of {}: not a POSIX file system", file, e);
        } catch (IOException e) {
            LOG.warn("cannot read the permissions of token file {}", file, e);
        }
    }

    /** Returns whether the header contains the token, using a constant-time comparison. */
    boolean matches(@Nullable String authorization) {
        return authorization != null
                && authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length())
                && MessageDigest.isEqual(
                        token.get().getBytes(StandardCharsets.US_ASCII),
                        authorization.substring(SCHEME.length()).strip().getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return "ApiToken[redacted]";
    }
}
