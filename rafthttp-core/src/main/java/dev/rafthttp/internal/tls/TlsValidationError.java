package dev.rafthttp.internal.tls;

import java.nio.file.Path;

/**
 * Describes an invalid TLS file.
 *
 * @param file the file's role
 * @param path the file's location
 * @param problem a phrase that follows the file name in the error message, such as "contains no certificate"
 */
public record TlsValidationError(TlsFile file, Path path, String problem) {
    @Override
    public String toString() {
        return file.label() + " " + path + " " + problem + "; expected " + file.expected();
    }
}
