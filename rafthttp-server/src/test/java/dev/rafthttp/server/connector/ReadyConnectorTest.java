package dev.rafthttp.server.connector;

import static org.assertj.core.api.Assertions.assertThatCode;

import dev.rafthttp.fixture.FreeUrls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.junit.jupiter.api.Test;

class ReadyConnectorTest {
    /** Without the wait for the acceptor, one of the first attempts finds the port taken. */
    private static final int ATTEMPTS = 200;

    @Test
    void shouldLeaveItsPortFreeWhenItIsClosed() throws Exception {
        // None that another process may be given for a connection of its own meanwhile.
        int port = FreeUrls.next().getPort();
        Server server = new Server();
        server.start();
        try {
            for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                ReadyConnector connector = new ReadyConnector(server, new HttpConnectionFactory());
                connector.setHost(InetAddress.getLoopbackAddress().getHostAddress());
                connector.setPort(port);
                connector.start();
                new Socket(InetAddress.getLoopbackAddress(), port).close();

                connector.close();

                assertThatCode(() -> new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close())
                        .as("attempt %s", attempt)
                        .doesNotThrowAnyException();
                connector.stop();
            }
        } finally {
            server.stop();
        }
    }

    /** More than Java's default, and fewer than the 128 that some systems allow. */
    @Test
    void shouldLetAHundredConnectionsWaitWhenNoneIsAccepted() throws Exception {
        try (ReadyConnector connector = new ReadyConnector(new Server(), new HttpConnectionFactory())) {
            connector.setHost(InetAddress.getLoopbackAddress().getHostAddress());
            connector.open();
            InetSocketAddress address = new InetSocketAddress(connector.getHost(), connector.getLocalPort());

            for (int i = 0; i < 100; i++) {
                try (Socket socket = new Socket()) {
                    assertThatCode(() -> socket.connect(address, 20_000))
                            .as("connection %s", i)
                            .doesNotThrowAnyException();
                }
            }
        }
    }
}
