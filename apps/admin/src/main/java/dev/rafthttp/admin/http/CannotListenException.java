package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.internal.util.Failures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;

/** This process cannot listen at a URL, mostly because another process already does. */
public final class CannotListenException extends CannotRunException {
    private final transient List<URI> urls;

    public CannotListenException(URI url, IOException cause) {
        super("cannot listen at " + url + ": " + reason(cause), cause);
        urls = List.of(url);
    }

    /** @param cause the transport's failure, whose message names the address */
    public CannotListenException(List<URI> urls, UncheckedIOException cause) {
        super(String.valueOf(cause.getMessage()), cause);
        this.urls = urls;
    }

    /** The URLs of which one could not be bound. */
    public List<URI> urls() {
        return urls;
    }

    private static String reason(IOException cause) {
        Throwable root = cause.getCause() == null ? cause : cause.getCause();
        return root.getMessage() == null ? Failures.brief(root) : root.getMessage();
    }
}
