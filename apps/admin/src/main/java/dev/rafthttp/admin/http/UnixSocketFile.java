package dev.rafthttp.admin.http;

import dev.rafthttp.internal.eventloop.EventLoopConnector;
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
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Unix socket file that only its owner can access. Java cannot create a socket with specific permissions, so the
 * socket is bound in a private directory, restricted there, and then moved into place.
 */
final class UnixSocketFile {
    private static final Logger LOG = LoggerFactory.getLogger(UnixSocketFile.class);

    private static final String ONLY_OWNER = "rw-------";

    private static final String ONLY_OWNERS_FOLDER = "rwx------";

    /** The temporary socket name. Temporary names are short to maximize {@link ApiServer#MAX_UNIX_FOLDER_BYTES}. */
    private static final String MADE = "s";

    private static final int NAME_CHARACTERS = 3;

    /**
     * Collisions are rare, because a temporary directory is left behind only if the process is killed during the bind.
     */
    private static final int NAMES_TRIED = 100;

    private final Path socket;
    private boolean exists;

    UnixSocketFile(Path socket) {
        this.socket = socket.toAbsolutePath();
    }

    /** Binds the connector to a new socket and moves the socket into place. */
    void bind(EventLoopConnector connector) throws IOException {
        checkPlace();
        Path folder = closedFolder();
        Path made = folder.resolve(MADE);
        try {
            connector.bind(UnixDomainSocketAddress.of(made));
            Files.setPosixFilePermissions(made, PosixFilePermissions.fromString(ONLY_OWNER));
            Files.move(made, socket, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            exists = true;
        } finally {
            Files.deleteIfExists(made);
            Files.delete(folder);
        }
    }

    /** Creates the private directory. {@link Files#createTempDirectory} would generate a name of 20 characters. */
    private Path closedFolder() throws IOException {
        for (int tried = 1; ; tried++) {
            Path folder = socket.resolveSibling("." + randomName());
            try {
                return Files.createDirectory(
                        folder,
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(ONLY_OWNERS_FOLDER)));
            } catch (FileAlreadyExistsException e) {
                if (tried == NAMES_TRIED) {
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

    /** Throws if the path is a live socket or another kind of file. A stale socket may be replaced. */
    private void checkPlace() throws IOException {
        if (!Files.exists(socket, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!Files.readAttributes(socket, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isOther()) {
            throw new BindException("there is a file that is not a socket");
        }
        try (SocketChannel probe = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            throw new BindException("another process listens there, " + probe.getRemoteAddress());
        } catch (BindException e) {
            throw e;
        } catch (IOException nobodyListens) {
            LOG.debug("{} was left behind", socket, nobodyListens);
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
            LOG.warn("{} cannot be deleted", socket, e);
        }
    }
}
