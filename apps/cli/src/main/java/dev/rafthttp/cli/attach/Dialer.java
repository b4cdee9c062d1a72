package dev.rafthttp.cli.attach;

import dev.rafthttp.admin.config.SidecarAddress;
import dev.rafthttp.cli.tap.TapSource;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.sidecar.session.SessionApi;
import dev.rafthttp.sidecar.session.SessionSocket;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Opens upgraded connections to a sidecar. Thread-safe. */
record Dialer(TapSource source) {
    /** Blocks until the sidecar has accepted the upgrade. */
    SessionSocket dial() throws IOException {
        SocketChannel channel = SocketChannel.open(SidecarAddress.socketAddress(source.url()));
        try {
            SessionSocket socket = source.url().getScheme().equals("https")
                    ? new SessionSocket(channel, tls(channel))
                    : new SessionSocket(channel);
            socket.writeHeaders(
                    "GET " + SessionApi.PATH + " HTTP/1.1",
                    "Host: localhost\r\n"
                            + source.token()
                                    .map(token -> "Authorization: Bearer " + token.get() + "\r\n")
                                    .orElse(""));
            String status = socket.readHeaders().lines().findFirst().orElseThrow();
            if (!status.startsWith("HTTP/1.1 101 ")) {
                throw new IOException("the sidecar responded with " + status);
            }
            return socket;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    private SSLSocket tls(SocketChannel channel) throws IOException {
        SSLSocketFactory factory = source.trustedCa().isPresent()
                ? source.trustedCa().get().reload().getSocketFactory()
                : (SSLSocketFactory) SSLSocketFactory.getDefault();
        UrlHost host = UrlHost.of(source.url());
        SSLSocket socket = (SSLSocket) factory.createSocket(channel.socket(), host.name(), host.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }
}
