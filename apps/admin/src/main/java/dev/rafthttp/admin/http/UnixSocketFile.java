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
 * The file of a Unix socket that only its owner can use. Java cannot create a socket with given permissions. So the
 * socket is created in a directory that other users cannot open, gets its permissions there, and is then moved to its
 * place.
 */
final class UnixSocketFile {
    private static final Logger LOG = LoggerFactory.getLogger(UnixSocketFile.class);

    private static final String ONLY_OWNER = "rw-------";

    private static final String ONLY_OWNERS_FOLDER = "rwx------";

    /**
     * The socket's first name, in that directory. Both names are short, so that {@link ApiServer#MAX_UNIX_FOLDER_BYTES}
     * can be large.
     */
    private static final String MADE = "s";

    private static final int NAME_CHARACTERS = 3;

    /**
     * Such directories exist only for a moment, unless a process is killed in that moment. So a free name is found long
     * before this.
     */
    private static final int NAMES_TRIED = 100;

    private final Path socket;
    private boolean exists;

    UnixSocketFile(Path socket) {
        this.socket = socket.toAbsolutePath();
    }

    /** Binds a connector to a new socket, and puts that in its place. */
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

    /** Creates the directory. {@link Files#createTempDirectory} would do the same, but with a name of 20 characters. */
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

    /**
     * Checks whether the socket can be moved to its place. A socket that an ended process left behind will be replaced.
     * If a process listens on the socket, or if there is another kind of file, this method throws.
     */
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

    /** Deletes the file, if {@link #bind} has created it. */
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
