package dev.rafthttp.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;

/** Obtains error texts by provoking the errors, because the texts vary with the operating system and the locale. */
public final class OsErrors {
    private OsErrors() {}

    /** Returns the text for {@code EADDRINUSE}. */
    public static String addressInUse() {
        try (ServerSocketChannel first = ServerSocketChannel.open();
                ServerSocketChannel second = ServerSocketChannel.open()) {
            first.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            second.bind(first.getLocalAddress());
            throw new IllegalStateException("two sockets are listening on " + first.getLocalAddress());
        } catch (BindException expected) {
            return String.valueOf(expected.getMessage());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
