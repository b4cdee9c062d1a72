package dev.rafthttp.internal.tls;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/** Some files of peer TLS cannot be used. The message names each of them, and says why. */
public final class TlsFilesException extends IOException {
    private final transient List<TlsValidationError> errors;

    TlsFilesException(List<TlsValidationError> errors) {
        super(errors.stream().map(TlsValidationError::toString).collect(Collectors.joining("; ")));
        this.errors = List.copyOf(errors);
    }

    /** One for each file that cannot be used; 1 or more. */
    public List<TlsValidationError> errors() {
        return errors;
    }
}
