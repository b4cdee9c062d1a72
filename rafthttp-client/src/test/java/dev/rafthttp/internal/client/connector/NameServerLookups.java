package dev.rafthttp.internal.client.connector;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;

/**
 * Resolves one name against an in-process name server in several failure modes, and prints each result. {@link
 * NameServerIT} runs it in a separate process whose {@code /etc/resolv.conf} points to loopback.
 */
final class NameServerLookups {
    private static final int PORT = 53;
    private static final byte[] RECORD_HEADER = {(byte) 0xC0, 0x0C, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4};
    private static final byte[] ADDRESS = {10, 0, 0, 1};

    /** The DNS response code (RCODE) to return. */
    private static volatile int code;

    private NameServerLookups() {}

    public static void main(String[] args) throws Exception {
        Security.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
        ScheduledExecutorScheduler scheduler = new ScheduledExecutorScheduler("time", true);
        scheduler.start();
        // Use a long timeout, so that each lookup completes before the next one starts, even on a slow machine.
        Duration timeout = Duration.ofSeconds(25);
        PeerAddresses addresses = new PeerAddresses(
                InetAddress::getAllByName, task -> new Thread(task).start(), scheduler, timeout, timeout);
        DatagramSocket socket = new DatagramSocket(new InetSocketAddress("127.0.0.1", PORT));
        Thread server = new Thread(() -> serve(socket));
        server.setDaemon(true);
        server.start();

        print("NOERROR", addresses);
        code = 2;
        print("SERVFAIL", addresses);
        code = 5;
        print("REFUSED", addresses);
        socket.close();
        print("closed", addresses);
        DatagramSocket again = new DatagramSocket(new InetSocketAddress("127.0.0.1", PORT));
        Thread other = new Thread(() -> serve(again));
        other.setDaemon(true);
        other.start();
        code = 3;
        print("NXDOMAIN", addresses);
        code = 2;
        print("second SERVFAIL", addresses);
        scheduler.stop();
    }

    private static void print(String label, PeerAddresses addresses) throws Exception {
        CompletableFuture<List<InetSocketAddress>> found = new CompletableFuture<>();
        addresses.resolve("peer.example", 2380, Map.of(), Promise.from(found::complete, found::completeExceptionally));
        String outcome = found.handle((list, failure) ->
                        failure == null ? list.get(0).getAddress().getHostAddress() : failure.toString())
                .get(30, TimeUnit.SECONDS);
        System.out.println(label + " -> " + outcome);
    }

    private static void serve(DatagramSocket socket) {
        byte[] bytes = new byte[4096];
        try {
            while (true) {
                DatagramPacket query = new DatagramPacket(bytes, bytes.length);
                socket.receive(query);
                byte[] response = respond(ByteBuffer.wrap(bytes, 0, query.getLength()));
                socket.send(new DatagramPacket(response, response.length, query.getSocketAddress()));
            }
        } catch (IOException closed) {
            // Expected when main() closes the socket.
        }
    }

    /** Builds the response to a single-question query. It includes an address only for an A query with RCODE 0. */
    private static byte[] respond(ByteBuffer query) {
        short id = query.getShort(0);
        int end = 12;
        while (query.get(end) != 0) {
            end += query.get(end) + 1;
        }
        short type = query.getShort(end + 1);
        byte[] question = new byte[end + 5 - 12];
        query.get(12, question);
        boolean hasAddress = code == 0 && type == 1;
        ByteBuffer response = ByteBuffer.allocate(512);
        response.putShort(id).putShort((short) (0x8180 | code)).putShort((short) 1);
        response.putShort((short) (hasAddress ? 1 : 0)).putShort((short) 0).putShort((short) 0);
        response.put(question);
        if (hasAddress) {
            response.put(RECORD_HEADER).put(ADDRESS);
        }
        byte[] whole = new byte[response.position()];
        response.flip().get(whole);
        return whole;
    }
}
