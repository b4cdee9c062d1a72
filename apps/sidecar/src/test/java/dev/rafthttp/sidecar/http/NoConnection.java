package dev.rafthttp.sidecar.http;

import dev.rafthttp.fixture.Doing;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Server;

/** Stands for the connection of a request that a test has made itself. */
public final class NoConnection {
    private static final Server SERVER = new Server();
    private static final Connector CONNECTOR = Doing.as(Connector.class, (method, given) -> SERVER);
    private static final EndPoint END_POINT = Doing.as(EndPoint.class, (method, given) -> null);
    private static final Connection CONNECTION = Doing.as(Connection.class, (method, given) -> END_POINT);

    public static final ConnectionMetaData META_DATA =
            Doing.as(ConnectionMetaData.class, (method, given) -> switch (method) {
                case "getConnector" -> CONNECTOR;
                case "getConnection" -> CONNECTION;
                default -> null;
            });

    private NoConnection() {}
}
