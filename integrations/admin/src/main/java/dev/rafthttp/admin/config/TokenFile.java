package dev.rafthttp.admin.config;

import dev.rafthttp.internal.log.Failures;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies a bearer token from a file. The file is reread for each request, so the token can be rotated without a
 * restart. The token is never logged. Thread-safe.
 */
public final class TokenFile implements Supplier<String> {
    private static final Logger LOG = LoggerFactory.getLogger(TokenFile.class);

    /** The maximum file size. It matches the size limit for HTTP request headers. */
    private static final int MAX_BYTES = 8 << 10;

    private final Path path;
    private volatile String last;
    private volatile String lastProblem = "";

    private TokenFile(Path path, String last) {
        this.path = path;
        this.last = last;
    }

    /**
     * Reads the initial token.
     *
     * @throws IOException if the file cannot be read or contains no valid token
     */
    public static TokenFile read(Path path) throws IOException {
        return new TokenFile(path, readToken(path));
    }

    /** Returns the file's current token without surrounding whitespace, or the last valid token if reading fails. */
    @Override
    public String get() {
        try {
            last = readToken(path);
            lastProblem = "";
        } catch (IOException e) {
            warnOnce(Failures.brief(e));
        }
        return last;
    }

    private void warnOnce(String problem) {
        if (!problem.equals(lastProblem)) {
            lastProblem = problem;
            LOG.warn("cannot read token file {}: {}; using the previous token", path, problem);
        }
    }

    private static String readToken(Path path) throws IOException {
        // Check the file type first, because opening a FIFO would block until a writer connects.
        if (!Files.readAttributes(path, BasicFileAttributes.class).isRegularFile()) {
            throw new IOException("not a regular file");
        }
        byte[] content;
        try (InputStream in = Files.newInputStream(path)) {
            content = in.readNBytes(MAX_BYTES + 1);
        }
        if (content.length > MAX_BYTES) {
            throw new IOException("file exceeds the limit of " + MAX_BYTES + " bytes");
        }
        String token = new String(content, StandardCharsets.UTF_8).strip();
        if (token.isEmpty()) {
            throw new IOException("file is empty");
        }
        // A byte order mark is not skipped, because curl and Prometheus would send it as part of the token.
        if (token.chars().anyMatch(c -> c <= ' ' || c > '~')) {
            throw new IOException("token contains whitespace or non-ASCII characters; save it as one line of UTF-8"
                    + " without a byte order mark");
        }
        return token;
    }

    /** Returns the token file's path. */
    public Path path() {
        return path;
    }

    @Override
    public String toString() {
        return "token file " + path;
    }
}
