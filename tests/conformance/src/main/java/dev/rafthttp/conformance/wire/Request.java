package dev.rafthttp.conformance.wire;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/** Builds an HTTP request line and headers without validating them. Not thread-safe. */
public final class Request {
    public static final String FROM = "X-Server-From";
    public static final String TO = "X-Raft-To";
    public static final String VERSION = "X-Server-Version";
    public static final String MIN_VERSION = "X-Min-Cluster-Version";
    public static final String CLUSTER = "X-Etcd-Cluster-ID";
    public static final String EXTENSIONS = "X-Rafthttp-Extensions";
    public static final String LENGTH = "Content-Length";
    public static final String ENCODING = "Transfer-Encoding";

    private final String method;
    private final String path;
    private final Map<String, String> fields = new LinkedHashMap<>();

    public Request(String method, String path) {
        this.method = method;
        this.path = path;
        fields.put("Host", "127.0.0.1");
    }

    /** Sets a header, replacing any existing value. */
    public Request with(String name, String value) {
        fields.put(name, value);
        return this;
    }

    public Request without(String name) {
        fields.remove(name);
        return this;
    }

    /** Returns the encoded request line and headers. */
    byte[] bytes() {
        StringBuilder headers = new StringBuilder(method + " " + path + " HTTP/1.1\r\n");
        fields.forEach(
                (name, value) -> headers.append(name).append(": ").append(value).append("\r\n"));
        return headers.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public String toString() {
        return method + " " + path;
    }
}
