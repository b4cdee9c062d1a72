import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * A minimal node that talks to a rafthttp sidecar using the JDK's HTTP client. Java nodes can also embed the transport
 * instead; see docs/guides/library.md.
 *
 * <pre>java -cp rafthttp-core.jar:protobuf-java.jar Node.java [SIDECAR-URL [BEATS]]</pre>
 *
 * The node sends a heartbeat to every peer twice per second, responds to incoming heartbeats, and prints each message
 * instead of passing it to Raft. It retries while the sidecar is unavailable. If BEATS is given, it exits after that
 * many heartbeat responses. It exits with status 3 if its member is removed from the cluster. Each direction uses one
 * streaming request of frames: a big-endian 64-bit length followed by a raftpb.Message.
 */
class Node {
    private static final long HEARTBEAT_INTERVAL_MILLIS = 500;
    private static final long RETRY_DELAY_NANOS = 1_000_000_000;
    private static final int EXIT_REMOVED = 3;

    private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final BlockingQueue<Message> out = new LinkedBlockingQueue<>(1024);
    private final AtomicInteger responses = new AtomicInteger();
    private final URI sidecar;
    private String run = "";

    Node(URI sidecar) {
        this.sidecar = sidecar;
    }

    public static void main(String[] args) throws Exception {
        Node node = new Node(URI.create(args.length > 0 ? args[0] : "http://127.0.0.1:2381"));
        int beats = args.length > 1 ? Integer.parseInt(args[1]) : Integer.MAX_VALUE;
        retryForever("send", node::send);
        retryForever("read", node::read);
        retryForever("events", node::readEvents);
        while (node.responses.get() < beats) {
            try {
                node.sendHeartbeats();
            } catch (IOException e) {
                System.err.println("failed to send heartbeats: " + e + "; retrying");
            }
            Thread.sleep(HEARTBEAT_INTERVAL_MILLIS);
        }
        System.out.println(node.responses + " heartbeat responses");
        System.exit(0);
    }

    private void sendHeartbeats() throws IOException, InterruptedException {
        long member = Long.parseUnsignedLong(values(text("/v1/status"), "member").get(0), 16);
        for (String peer : values(text("/v1/peers"), "id")) {
            out.put(message(MessageType.MsgHeartbeat, member, Long.parseUnsignedLong(peer, 16)).build());
        }
    }

    private static Message.Builder message(MessageType type, long from, long to) {
        return Message.newBuilder().setType(type).setFrom(from).setTo(to).setTerm(1);
    }

    /** Handles a received message. A real node would pass it to Raft. */
    private void step(Message message) throws InterruptedException {
        System.out.println("got " + message.getType() + " from " + Long.toHexString(message.getFrom()));
        if (message.getType() == MessageType.MsgHeartbeat) {
            out.put(message(MessageType.MsgHeartbeatResp, message.getTo(), message.getFrom())
                    .setContext(message.getContext())
                    .build());
        } else if (message.getType() == MessageType.MsgHeartbeatResp) {
            responses.incrementAndGet();
        }
    }

    private void handleEvent(String name, String data) {
        if (name.equals("run")) {
            String started = values(data, "run").get(0);
            System.out.println("run " + started);
            if (!run.isEmpty() && !run.equals(started)) {
                // A real node would resend its peers (PUT /v1/peers) and report in-flight snapshots as failed.
                System.out.println("sidecar restarted");
            }
            run = started;
        } else if (name.equals("member-removed")) {
            System.out.println("removed: " + data);
            System.exit(EXIT_REMOVED);
        }
    }

    /** Streams outgoing messages in one request until the sidecar closes it. */
    private void send() throws Exception {
        PipedInputStream body = new PipedInputStream(64 << 10);
        DataOutputStream frames = new DataOutputStream(new PipedOutputStream(body));
        HttpRequest request = HttpRequest.newBuilder(sidecar.resolve("/v1/messages"))
                .header("Content-Type", "application/octet-stream")
                .POST(HttpRequest.BodyPublishers.ofInputStream(() -> body))
                .build();
        Thread writer = new Thread(() -> write(frames));
        writer.start();
        try {
            HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
            throw new IOException(response.statusCode() + " " + response.body());
        } finally {
            writer.interrupt();
        }
    }

    private void write(DataOutputStream frames) {
        try (frames) {
            while (true) {
                byte[] message = out.take().toByteArray();
                frames.writeLong(message.length);
                frames.write(message);
                frames.flush();
            }
        } catch (IOException | InterruptedException e) {
            System.err.println("failed to write messages to the sidecar: " + e);
        }
    }

    /**
     * Passes incoming messages to {@link #step} until the sidecar closes the response, either because it is stopping or
     * because another reader has connected.
     */
    private void read() throws Exception {
        try (DataInputStream in = new DataInputStream(get("/v1/messages"))) {
            while (true) {
                byte[] message = new byte[Math.toIntExact(in.readLong())];
                in.readFully(message);
                step(Message.parseFrom(message));
            }
        }
    }

    /** Handles server-sent events until the sidecar closes the response. */
    private void readEvents() throws Exception {
        String name = "";
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(get("/v1/events"), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.startsWith("event:")) {
                    name = line.substring("event:".length()).strip();
                } else if (line.startsWith("data:")) {
                    handleEvent(name, line.substring("data:".length()).strip());
                }
            }
        }
        throw new EOFException("event stream closed by the sidecar");
    }

    private interface Work {
        void run() throws Exception;
    }

    private static void retryForever(String name, Work work) {
        Thread thread = new Thread(() -> {
            while (true) {
                try {
                    work.run();
                } catch (Exception e) {
                    System.err.println(name + " failed: " + e + "; retrying");
                }
                LockSupport.parkNanos(RETRY_DELAY_NANOS);
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private InputStream get(String path) throws IOException, InterruptedException {
        HttpResponse<InputStream> response =
                http.send(HttpRequest.newBuilder(sidecar.resolve(path)).build(), BodyHandlers.ofInputStream());
        if (response.statusCode() != 200) {
            throw new IOException(response.statusCode() + " " + new String(response.body().readAllBytes(), StandardCharsets.UTF_8));
        }
        return response.body();
    }

    private String text(String path) throws IOException, InterruptedException {
        return new String(get(path).readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Extracts all values of a string field. A real program would use a JSON library. */
    private static List<String> values(String json, String field) {
        return Pattern.compile("\"" + field + "\": *\"([^\"]*)\"")
                .matcher(json)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
