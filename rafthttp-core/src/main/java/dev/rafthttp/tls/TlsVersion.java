package dev.rafthttp.tls;

import java.util.Arrays;
import java.util.List;

/** The versions of TLS that members speak, the oldest first. Versions before TLS 1.2 are broken. */
public enum TlsVersion {
    /** RFC 5246. The newest that etcd's members accept, up to etcd 3.5 at least. */
    TLS_1_2("1.2"),

    /** RFC 8446. */
    TLS_1_3("1.3");

    private final String number;

    TlsVersion(String number) {
        this.number = number;
    }

    /**
     * Reads a version as etcd's options have it: {@code TLS1.2} or {@code TLS1.3}.
     *
     * @throws IllegalArgumentException if the text is something else
     */
    public static TlsVersion parse(String text) {
        return Arrays.stream(values())
                .filter(version -> version.toString().equals(text))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("\"" + text + "\": expected one of " + List.of(values())));
    }

    /** The JSSE names of this version and all newer ones. */
    public String[] enabledProtocols() {
        return Arrays.stream(values())
                .filter(version -> version.compareTo(this) >= 0)
                .map(version -> "TLSv" + version.number)
                .toArray(String[]::new);
    }

    /** Its name in etcd's options. */
    @Override
    public String toString() {
        return "TLS" + number;
    }
}
