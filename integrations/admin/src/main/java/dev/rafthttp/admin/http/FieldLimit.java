package dev.rafthttp.admin.http;

import dev.rafthttp.internal.http.HttpConnections;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;

/**
 * Limits the number of header and trailer fields in a request. Jetty limits only their total size, and 8 KiB of tiny
 * fields occupy about 200 KiB of heap for as long as the client keeps the request incomplete.
 *
 * <p>The only hook that runs during parsing is in Jetty's internal package.
 */
public final class FieldLimit {
    /** The maximum number of fields per request. Apache httpd and Tomcat use the same default. */
    static final int MAX_FIELDS = 100;

    /** Connections with this limit, each of which occupies only tens of kilobytes. */
    public static final HttpConnections CONNECTIONS = new HttpConnections(FieldLimit::newConnectionFactory, 128 << 10);

    private FieldLimit() {}

    /** Returns an HTTP/1.1 connection factory that responds with status 431 if a request has too many fields. */
    static HttpConnectionFactory newConnectionFactory(HttpConfiguration http) {
        return new LimitedFactory(http);
    }

    private static final class LimitedFactory extends HttpConnectionFactory {
        LimitedFactory(HttpConfiguration http) {
            super(http);
        }

        @Override
        public Connection newConnection(Connector connector, EndPoint endPoint) {
            return configure(new LimitedConnection(getHttpConfiguration(), connector, endPoint), connector, endPoint);
        }
    }

    private static final class LimitedConnection extends HttpConnection {
        LimitedConnection(HttpConfiguration http, Connector connector, EndPoint endPoint) {
            super(http, connector, endPoint);
        }

        @Override
        protected RequestHandler newRequestHandler() {
            return new CountingHandler();
        }

        private final class CountingHandler extends RequestHandler {
            private int fields;

            @Override
            public void messageBegin() {
                fields = 0;
                super.messageBegin();
            }

            @Override
            public void parsedHeader(HttpField field) {
                count();
                super.parsedHeader(field);
            }

            @Override
            public void parsedTrailer(HttpField field) {
                count();
                super.parsedTrailer(field);
            }

            private void count() {
                if (++fields > MAX_FIELDS) {
                    throw new HttpException.RuntimeException(
                            HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431,
                            "too many header fields (limit " + MAX_FIELDS + ")");
                }
            }
        }
    }
}
