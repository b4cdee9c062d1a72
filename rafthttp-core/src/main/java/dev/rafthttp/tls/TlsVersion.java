package dev.rafthttp.tls;

import java.util.Arrays;
import java.util.List;

/** The supported TLS versions, oldest first. */
public enum TlsVersion {
    /** TLS 1.2 (RFC 5246). This is the newest version that etcd accepts from peers, at least up to etcd 3.5. */
    TLS_1_2("1.2"),

    /** TLS 1.3 (RFC 8446). */
    TLS_1_3("1.3");

    private final String number;

    TlsVersion(String number) {
        this.number = number;
    }

    /**
     * Parses a version in the format of etcd's options: {@code TLS1.2} or {@code TLS1.3}.
     *
     * @throws IllegalArgumentException if the version is unknown
     */
    public static TlsVersion parse(String text) {
        return Arrays.stream(values())
                .filter(version -> version.toString().equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "unknown TLS version \"" + text + "\": expected one of " + List.of(values())));
    }

    /** Returns the JSSE protocol names of this version and all newer ones. */
    public String[] enabledProtocols() {
        return Arrays.stream(values())
                .filter(version -> version.compareTo(this) >= 0)
                .map(version -> "TLSv" + version.number)
                .toArray(String[]::new);
    }

    /** Returns the name used in etcd's options. */
    @Override
    public String toString() {
        return "TLS" + number;
    }
}
