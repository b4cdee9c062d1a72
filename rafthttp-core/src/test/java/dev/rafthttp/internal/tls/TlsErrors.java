package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.PeerTls;
import java.util.List;

/** The validation errors of TLS files. */
public final class TlsErrors {
    private TlsErrors() {}

    /** Empty if the files can be used. */
    public static List<TlsValidationError> in(PeerTls tls) {
        try {
            TlsMaterial.load(tls);
            return List.of();
        } catch (TlsFilesException e) {
            return e.errors();
        }
    }
}
