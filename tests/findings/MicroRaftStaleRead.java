import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.model.message.RaftMessage;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Shows that MicroRaft 0.7 can return a stale value from a linearizable query. Needs only the jars of MicroRaft and
 * slf4j-api: java -cp JARS MicroRaftStaleRead.java. Exits with status 1 if the read is stale.
 */
class MicroRaftStaleRead {
    static final Member A = new Member("a");
    static final List<RaftEndpoint> MEMBERS = List.of(A, new Member("b"), new Member("c"));
    static final Map<RaftEndpoint, RaftNode> NODES = new ConcurrentHashMap<>();
    static final Queue<RaftMessage> HELD = new ConcurrentLinkedQueue<>();

    static volatile boolean holdsMessagesToA;
    static volatile boolean dropsMessagesFromA;

    record Member(String getId) implements RaftEndpoint {}

    public static void main(String[] arguments) throws InterruptedException {
        MEMBERS.forEach(member -> NODES.put(member, node(member)));
        NODES.values().forEach(RaftNode::start);
        RaftNode a = NODES.get(A);
        await(() -> a.getTerm().getLeaderEndpoint() != null);
        NODES.get(a.getTerm().getLeaderEndpoint()).transferLeadership(A).join();
        await(() -> A.equals(a.getTerm().getLeaderEndpoint()));
        a.replicate("old").join();

        // A first read starts a round of confirmations, whose responses are delayed.
        holdsMessagesToA = true;
        read(a);
        await(() -> HELD.size() >= 4);
        dropsMessagesFromA = true;
        List<RaftMessage> responses = List.copyOf(HELD);

        RaftNode b = NODES.get(MEMBERS.get(1));
        await(() -> Optional.ofNullable(b.getTerm().getLeaderEndpoint()).filter(it -> !it.equals(A)).isPresent());
        RaftEndpoint successor = b.getTerm().getLeaderEndpoint();
        NODES.get(successor).replicate("new").join();

        // This read begins after that write has completed, but joins the earlier round.
        CompletableFuture<Object> second = read(a);
        responses.forEach(a::handle);
        Object value = second.exceptionally(Throwable::toString).join();
        System.out.println("after " + successor.getId() + " has committed 'new', a reads: " + value);
        System.exit(value.equals("old") ? 1 : 0);
    }

    static CompletableFuture<Object> read(RaftNode node) {
        return node.query("read", QueryPolicy.LINEARIZABLE, Optional.empty(), Optional.empty())
                .thenApply(result -> result.getResult());
    }

    static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(10);
        }
    }

    static RaftNode node(RaftEndpoint local) {
        // Member a notices its isolation late, as it would after a pause.
        RaftConfig config = RaftConfig.newBuilder()
                .setLeaderHeartbeatPeriodSecs(1)
                .setLeaderHeartbeatTimeoutSecs(local.equals(A) ? 60 : 3)
                .build();
        return RaftNode.newBuilder()
                .setGroupId("group")
                .setLocalEndpoint(local)
                .setInitialGroupMembers(MEMBERS)
                .setConfig(config)
                .setTransport(new Network())
                .setStateMachine(new Register())
                .build();
    }

    static class Network implements Transport {
        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            if (holdsMessagesToA && target.equals(A)) {
                HELD.add(message);
            } else if (!dropsMessagesFromA || !message.getSender().equals(A)) {
                NODES.get(target).handle(message);
            }
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return true;
        }
    }

    static class Register implements StateMachine {
        private Object value = "";

        @Override
        public Object runOperation(long index, Object operation) {
            if (!operation.equals("read")) {
                value = operation;
            }
            return value;
        }

        @Override
        public Object getNewTermOperation() {
            return "read";
        }

        @Override
        public void takeSnapshot(long index, Consumer<Object> chunks) {
            chunks.accept(value);
        }

        @Override
        public void installSnapshot(long index, List<Object> chunks) {
            value = chunks.get(0);
        }
    }
}
