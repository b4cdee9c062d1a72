package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.PeerTls;
import java.util.List;

/** Collects validation errors for TLS files. */
public final class TlsErrors {
    private TlsErrors() {}

    /** Returns the validation errors, or an empty list if the files are valid. */
    public static List<TlsValidationError> in(PeerTls tls) {
        try {
            TlsMaterial.load(tls);
            return List.of();
        } catch (TlsFilesException e) {
            return e.errors();
        }
    }
}
