package dev.rafthttp.internal.tls;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/** Thrown when TLS files cannot be loaded. The message lists each file and its problem. */
public final class TlsFilesException extends IOException {
    private final transient List<TlsValidationError> errors;

    TlsFilesException(List<TlsValidationError> errors) {
        super(errors.stream().map(TlsValidationError::toString).collect(Collectors.joining("; ")));
        this.errors = List.copyOf(errors);
    }

    /** Returns one error per invalid file; never empty. */
    public List<TlsValidationError> errors() {
        return errors;
    }
}
