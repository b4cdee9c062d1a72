package dev.rafthttp.internal.server;

import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.http.FairConnector;
import dev.rafthttp.internal.util.Scheduler;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.eclipse.jetty.ee11.servlet.FilterHolder;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Connector;

/** Adapts long-lived streams to an application's own server, whose handlers expect short requests. Stateless. */
final class HostServer {
    private static final long SHUTDOWN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private HostServer() {}

    /**
     * Closes a stream when its server begins a graceful stop, which would otherwise wait for that request until it
     * times out. Jetty and Spring Boot both begin by shutting down the connectors. That has no listener, and Spring
     * Boot notifies no {@code Graceful} component, so the connector is polled.
     *
     * @param completed completes when the request ends
     */
    static void closeOnShutdown(
            Connector connector, Scheduler scheduler, CompletionStage<Void> completed, Consumer<Throwable> close) {
        if (isHost(connector)) {
            Runnable poll = () -> {
                if (connector.isShutdown()) {
                    close.accept(new PeerUnreachableException("the server is shutting down"));
                }
            };
            completed.thenRun(scheduler.repeat(poll, SHUTDOWN_POLL_NANOS, SHUTDOWN_POLL_NANOS)::cancel);
        }
    }

    /**
     * Keeps a compression handler from buffering a stream's response. Go's client offers gzip in every request, and
     * such handlers skip a response that already states an encoding.
     */
    static void preventCompression(HttpServletRequest request, HttpServletResponse response) {
        if (isHost(Exchanges.metaData(request).getConnector()) && request.getHeader("Accept-Encoding") != null) {
            response.setHeader("Content-Encoding", "identity");
        }
    }

    /** Returns the names of the filters in the request's context that do not support asynchronous requests. */
    static List<String> synchronousFilters(HttpServletRequest request) {
        ServletContextHandler context = ServletContextHandler.getServletContextHandler(request.getServletContext());
        return Arrays.stream(context.getServletHandler().getFilters())
                .filter(filter -> !filter.isAsyncSupported())
                .map(FilterHolder::getName)
                .toList();
    }

    private static boolean isHost(Connector connector) {
        return !(connector instanceof FairConnector);
    }
}
