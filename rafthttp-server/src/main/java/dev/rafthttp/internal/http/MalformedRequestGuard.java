package dev.rafthttp.internal.http;

import dev.rafthttp.internal.concurrent.FatalErrors;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.Container;
import org.eclipse.jetty.util.component.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An error handler that prevents a malformed request from corrupting the input of other connections. Thread-safe.
 *
 * <p>Jetty (as of 12.1.16) responds to a parse error on a second thread. When that exchange completes, Jetty reads from
 * the connection again, even if the first thread is still reading. One thread can then return the input buffer to the
 * pool while the other is still filling it, and another connection can acquire the same buffer. This handler therefore
 * never completes such an exchange. Instead, it closes the connection after writing the response, as the second read
 * would have done. {@code JettyBufferReleaseTest} reproduces the bug.
 */
final class MalformedRequestGuard implements Request.Handler {
    private static final Logger LOG = LoggerFactory.getLogger(MalformedRequestGuard.class);

    private static final String PARSED = MalformedRequestGuard.class.getName() + ".parsed";

    /**
     * Marks well-formed requests. This works because Jetty runs customizers only for requests that its parser has
     * accepted.
     */
    private static final HttpConfiguration.Customizer MARK_PARSED = (request, responseHeaders) -> {
        request.setAttribute(PARSED, true);
        return request;
    };

    private final Request.Handler errors;

    private MalformedRequestGuard(Request.Handler errors) {
        this.errors = errors;
    }

    /** Installs the guard on a connector that is about to start. A server's connectors may share a configuration. */
    static synchronized void addTo(Connector connector) {
        configurations(connector).filter(http -> !marksRequests(http)).forEach(http -> {
            List<HttpConfiguration.Customizer> customizers = new ArrayList<>(http.getCustomizers());
            // Add this customizer first, because the other customizers may reject the request.
            customizers.add(0, MARK_PARSED);
            http.setCustomizers(customizers);
        });
        Server server = connector.getServer();
        Request.Handler errors = server.getErrorHandler();
        if (!(errors instanceof MalformedRequestGuard)) {
            boolean isManaged = server.isManaged(errors);
            server.setErrorHandler(new MalformedRequestGuard(errors));
            if (isManaged && errors instanceof LifeCycle replaced) {
                // The server has stopped the handler, which is still in use.
                server.addManaged(replaced);
            }
        }
    }

    /** Returns false too if a connection factory hides its configuration, so that its requests cannot be marked. */
    static boolean protects(Connector connector) {
        return connector.getServer().getErrorHandler() instanceof MalformedRequestGuard
                && configurations(connector).findAny().isPresent()
                && connector.getConnectionFactories().stream().noneMatch(MalformedRequestGuard::hidesHttp1)
                && configurations(connector).allMatch(MalformedRequestGuard::marksRequests);
    }

    private static Stream<HttpConfiguration> configurations(Connector connector) {
        return connector.getConnectionFactories().stream().flatMap(factory -> configurationsOf(factory).stream());
    }

    /** A factory that delegates, such as that of Dropwizard Metrics, usually has the other one as a bean. */
    private static Collection<HttpConfiguration> configurationsOf(ConnectionFactory factory) {
        if (factory instanceof HttpConfiguration.ConnectionFactory http) {
            return List.of(http.getHttpConfiguration());
        }
        return factory instanceof Container beans ? beans.getContainedBeans(HttpConfiguration.class) : List.of();
    }

    private static boolean hidesHttp1(ConnectionFactory factory) {
        return factory.getProtocols().stream().anyMatch(HttpVersion.HTTP_1_1::is)
                && configurationsOf(factory).isEmpty();
    }

    private static boolean marksRequests(HttpConfiguration http) {
        return http.getCustomizers().contains(MARK_PARSED);
    }

    /** A parse error makes an HTTP/1 connection non-persistent. HTTP/2 has no such bug, and must keep its streams. */
    private static boolean isMalformed(Request request) {
        ConnectionMetaData connection = request.getConnectionMetaData();
        return request.getAttribute(PARSED) == null
                && !connection.isPersistent()
                && marksRequests(connection.getHttpConfiguration());
    }

    @Override
    public boolean handle(Request request, Response response, Callback exchange) throws Exception {
        if (!isMalformed(request)) {
            return errors.handle(request, response, exchange);
        }
        EndPoint endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
        Callback close = Callback.from(endPoint::close, endPoint::close);
        // Finish the response here, because the error handler may leave the last write to Jetty.
        Callback finish = Callback.from(() -> response.write(true, BufferUtil.EMPTY_BUFFER, close), close::failed);
        try {
            if (errors.handle(request, response, finish)) {
                return true;
            }
        } catch (Throwable e) {
            // Jetty would catch this and complete the exchange. Any client can cause it, so it is no warning.
            FatalErrors.report(e);
            LOG.debug("the error handler failed on a malformed request", e);
        }
        // Send the empty page to which Jetty falls back.
        if (!response.isCommitted()) {
            response.getHeaders().put(ErrorHandler.ERROR_CACHE_CONTROL);
        }
        finish.succeeded();
        return true;
    }
}
