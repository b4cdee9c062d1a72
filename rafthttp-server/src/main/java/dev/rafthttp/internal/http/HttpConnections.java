package dev.rafthttp.internal.http;

import java.util.function.Function;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;

/**
 * The HTTP/1.1 implementation of a peer port.
 *
 * @param heapBytes the heap size that each accepted connection requires
 */
public record HttpConnections(Function<HttpConfiguration, HttpConnectionFactory> factory, int heapBytes) {
    /**
     * Jetty's own connections. Jetty limits only the size of a request's headers and trailers, and 8 KiB of tiny fields
     * occupy about 250 KiB. This heap size keeps connections within the half of the heap that is outside the memory
     * budget.
     */
    public static final HttpConnections DEFAULT = new HttpConnections(HttpConnectionFactory::new, 1 << 20);

    /** Returns a copy that passes each request to a customizer before any handler. */
    public HttpConnections with(HttpConfiguration.Customizer customizer) {
        return new HttpConnections(
                http -> {
                    http.addCustomizer(customizer);
                    return factory.apply(http);
                },
                heapBytes);
    }
}
