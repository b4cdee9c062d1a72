package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.internal.log.Failures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Objects;

/** Thrown when a listen URL cannot be bound, usually because the address is in use. */
public final class CannotListenException extends CannotRunException {
    private final transient List<URI> urls;

    public CannotListenException(URI url, IOException cause) {
        super("cannot listen on " + url + ": " + reason(cause), cause);
        urls = List.of(url);
    }

    /** @param cause the transport's bind failure, whose message includes the address */
    public CannotListenException(List<URI> urls, UncheckedIOException cause) {
        super(String.valueOf(cause.getMessage()), cause);
        this.urls = urls;
    }

    /** Returns the listen URLs, at least one of which failed to bind. */
    public List<URI> urls() {
        return urls;
    }

    /** Returns the failure of the socket. */
    public IOException bindFailure() {
        Throwable cause = Objects.requireNonNull(getCause());
        return cause instanceof UncheckedIOException unchecked
                ? Objects.requireNonNull(unchecked.getCause())
                : (IOException) cause;
    }

    private static String reason(IOException cause) {
        Throwable root = cause.getCause() == null ? cause : cause.getCause();
        return root.getMessage() == null ? Failures.brief(root) : root.getMessage();
    }
}
