package dev.rafthttp.admin.http;

import java.io.IOException;
import java.net.BindException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Unix socket file with a given mode. Java cannot create a socket with specific permissions, so the
 * socket is bound in a private directory, restricted there, and then moved into place.
 */
final class UnixSocketFile {
    private static final Logger LOG = LoggerFactory.getLogger(UnixSocketFile.class);

    private static final String DIRECTORY_PERMISSIONS = "rwx------";

    /** The temporary socket name. It is kept short because the length of a Unix socket path is limited. */
    private static final String TEMPORARY_NAME = "s";

    private static final int NAME_CHARACTERS = 3;

    /**
     * Maximum number of attempts to find an unused directory name. Collisions are rare, because a temporary directory
     * is left behind only if the process is killed while binding.
     */
    private static final int MAX_ATTEMPTS = 100;

    private final Path socket;
    private final Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
    private boolean exists;

    UnixSocketFile(Path socket, int mode) {
        this.socket = socket.toAbsolutePath();
        // The constants are in the order of the mode's bits, from the highest.
        int bit = 1 << 8;
        for (PosixFilePermission permission : PosixFilePermission.values()) {
            if ((mode & bit) != 0) {
                permissions.add(permission);
            }
            bit >>= 1;
        }
    }

    /** Binds the connector to a new socket and moves the socket into place. */
    void bind(ApiConnector connector) throws IOException {
        checkPathAvailable();
        Path directory = createPrivateDirectory();
        Path temporary = directory.resolve(TEMPORARY_NAME);
        try {
            connector.bind(UnixDomainSocketAddress.of(temporary));
            Files.setPosixFilePermissions(temporary, permissions);
            Files.move(temporary, socket, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            exists = true;
        } finally {
            Files.deleteIfExists(temporary);
            Files.delete(directory);
        }
    }

    /**
     * Creates the private directory with a short random name. {@link Files#createTempDirectory} generates names of
     * about 20 characters, which could make the socket path too long.
     */
    private Path createPrivateDirectory() throws IOException {
        for (int attempt = 1; ; attempt++) {
            Path directory = socket.resolveSibling("." + randomName());
            try {
                return Files.createDirectory(
                        directory,
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(DIRECTORY_PERMISSIONS)));
            } catch (FileAlreadyExistsException e) {
                if (attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static String randomName() {
        StringBuilder name = new StringBuilder();
        for (int i = 0; i < NAME_CHARACTERS; i++) {
            name.append(
                    Character.forDigit(ThreadLocalRandom.current().nextInt(Character.MAX_RADIX), Character.MAX_RADIX));
        }
        return name.toString();
    }

    /**
     * Throws if the path is a socket that is in use, or a file that is not a socket. A stale socket may be replaced.
     */
    private void checkPathAvailable() throws IOException {
        if (!Files.exists(socket, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!Files.readAttributes(socket, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isOther()) {
            throw new BindException("path exists and is not a socket");
        }
        try (SocketChannel probe = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            throw new BindException("another process is listening on " + probe.getRemoteAddress());
        } catch (BindException e) {
            throw e;
        } catch (IOException stale) {
            LOG.debug("replacing stale socket {}", socket, stale);
        }
    }

    /** Deletes the socket file if {@link #bind} created it. */
    void delete() {
        if (!exists) {
            return;
        }
        exists = false;
        try {
            Files.deleteIfExists(socket);
        } catch (IOException e) {
            LOG.warn("failed to delete socket {}", socket, e);
        }
    }
}
