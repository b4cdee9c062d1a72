package dev.rafthttp.internal.server;

import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.http.ConnectionLimiter;
import dev.rafthttp.internal.http.FairConnector;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.eclipse.jetty.ee11.servlet.FilterHolder;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.IdleTimeout;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.server.handler.StatisticsHandler;

/** Adapts long-lived streams to an application's own server, whose handlers expect short requests. Thread-safe. */
final class HostServer {
    private static final long SHUTDOWN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private HostServer() {}

    /**
     * Keeps a stream open while its server is stopping gracefully and the application still has requests, which may
     * need Raft. Then closes it, because the server would otherwise wait for it until the stop times out.
     *
     * <p>Jetty and Spring Boot both begin by shutting down the connectors. That has no listener, and Spring Boot
     * notifies no {@code Graceful} component, so the connector is polled.
     *
     * @param servlets the handler that serves the stream
     * @param completed completes when the request ends
     */
    static void supervise(
            ConnectionMetaData connection,
            Handler servlets,
            Scheduler scheduler,
            CompletionStage<Void> completed,
            Consumer<Throwable> close) {
        Connector connector = connection.getConnector();
        if (!isHost(connector)) {
            return;
        }
        EndPoint socket = ConnectionLimiter.outermost(connection.getConnection().getEndPoint());
        Optional<RequestCount> requests = RequestCount.around(servlets, connector.getServer());
        Runnable poll = () -> {
            // A shutdown lowers the idle timeout to one second, and applies it at once to the time already spent idle.
            // The transport has its own timeouts for streams.
            if (socket instanceof IdleTimeout timeout) {
                timeout.notIdle();
            }
            if (connector.isShutdown()
                    && requests.map(RequestCount::hasOnlyStreams).orElse(true)) {
                close.accept(PeerException.canceled("the server is shutting down"));
            }
        };
        requests.ifPresent(count -> count.addStream(completed));
        completed.thenRun(scheduler.repeat(poll, SHUTDOWN_POLL_NANOS, SHUTDOWN_POLL_NANOS)::cancel);
    }

    /** A server's count of the requests in progress, and how many of them are streams of any transport. */
    private record RequestCount(LongSupplier requests, AtomicInteger streams) {
        private static final Map<Handler, AtomicInteger> STREAMS = Collections.synchronizedMap(new WeakHashMap<>());

        /** Finds the outermost handler that counts the requests to the servlets. Spring Boot has used both kinds. */
        static Optional<RequestCount> around(Handler servlets, Server server) {
            return server.getDescendants(Handler.Wrapper.class).stream()
                    .filter(handler -> handler instanceof GracefulHandler || handler instanceof StatisticsHandler)
                    .filter(handler -> handler.getDescendants().contains(servlets))
                    .findFirst()
                    .map(handler -> new RequestCount(
                            handler instanceof GracefulHandler graceful
                                    ? graceful::getCurrentRequestCount
                                    : ((StatisticsHandler) handler)::getRequestsActive,
                            STREAMS.computeIfAbsent(handler, first -> new AtomicInteger())));
        }

        void addStream(CompletionStage<Void> completed) {
            streams.incrementAndGet();
            completed.thenRun(streams::decrementAndGet);
        }

        boolean hasOnlyStreams() {
            return requests.getAsLong() <= streams.get();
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
