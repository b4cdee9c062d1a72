import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * A minimal node on rafthttp-sidecar-client. Java nodes can also embed the transport; see docs/guides/library.md.
 *
 * <pre>java -cp CLASSPATH Node.java [SIDECAR-URL [BEATS]]</pre>
 *
 * The node sends a heartbeat to every peer twice per second, responds to incoming heartbeats, and prints each message
 * instead of passing it to Raft. If BEATS is given, it exits after that many heartbeat responses. It exits with status
 * 3 if its member is removed from the cluster.
 */
class Node implements RaftCallback {
    private static final long HEARTBEAT_INTERVAL_MILLIS = 500;
    private static final int EXIT_REMOVED = 3;

    private final AtomicInteger responses = new AtomicInteger();
    private final MemberId member;
    private final SidecarClient client;

    Node(URI sidecar, MemberId member, ClusterId cluster) {
        this.member = member;
        client = SidecarClient.builder(sidecar, member, cluster).build(this);
    }

    public static void main(String[] args) throws InterruptedException {
        URI sidecar = URI.create(args.length > 0 ? args[0] : "http://127.0.0.1:2381");
        int beats = args.length > 1 ? Integer.parseInt(args[1]) : Integer.MAX_VALUE;
        // A real node knows its IDs and peers. This one asks the sidecar, so that it needs no options.
        String status = awaitStatus(sidecar);
        Node node = new Node(
                sidecar,
                MemberId.parse(values(status, "member").get(0)),
                ClusterId.parse(values(status, "cluster").get(0)));
        List<MemberId> peers = values(status, "id").stream().map(MemberId::parse).toList();
        try (SidecarClient client = node.client) {
            client.start();
            while (node.responses.get() < beats) {
                peers.forEach(peer -> client.send(node.message(MessageType.MsgHeartbeat, peer).build()));
                Thread.sleep(HEARTBEAT_INTERVAL_MILLIS);
            }
        }
        System.out.println(node.responses + " heartbeat responses");
    }

    /** Handles a received message. A real node would pass it to Raft. */
    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        Message message = envelope.message();
        System.out.println("got " + message.getType() + " from " + envelope.peer());
        if (message.getType() == MessageType.MsgHeartbeat) {
            client.send(message(MessageType.MsgHeartbeatResp, envelope.peer())
                    .setContext(message.getContext())
                    .build());
        } else if (message.getType() == MessageType.MsgHeartbeatResp) {
            responses.incrementAndGet();
        }
        return ACCEPTED;
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        System.out.println("removed: " + cause.getMessage());
        System.exit(EXIT_REMOVED);
    }

    private Message.Builder message(MessageType type, MemberId to) {
        return Message.newBuilder().setType(type).setFrom(member.value()).setTo(to.value()).setTerm(1);
    }

    private static String awaitStatus(URI sidecar) throws InterruptedException {
        while (true) {
            try (InputStream in = sidecar.resolve("/v1/status").toURL().openStream()) {
                return new String(in.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                System.err.println("cannot read the sidecar's status: " + e + "; retrying");
                Thread.sleep(1000);
            }
        }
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
