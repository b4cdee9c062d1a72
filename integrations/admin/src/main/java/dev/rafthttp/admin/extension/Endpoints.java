package dev.rafthttp.admin.extension;

import dev.rafthttp.admin.diagnosis.Diagnosis;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Additional routes, metrics and problems of the HTTP API. They are behind its token and its limits. Must be thread-safe. */
@FunctionalInterface
public interface Endpoints {

    /** Handles a request like a Jetty handler, and returns false if its path is not one of these routes. */
    boolean handle(Request request, Response response, Callback callback, MemberDirectory members);

    default List<Collector> metrics() {
        return List.of();
    }

    /** Adds problems to the status. */
    default void addTo(Diagnosis diagnosis) {}

    /** Ends all activity, before the transports are closed. May be called more than once. */
    default void close() {}
}
