package dev.rafthttp.system.microraft;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.store.MemberStore;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.statemachine.StateMachine;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A member with all defaults, which executes the commands on its standard input. It uses only what the baseline has
 * too. The arguments are the directory, the ID, the number of groups or 0, the port, and the URLs of all members.
 */
final class ServiceMain {
    static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final long WINDOW_BYTES = 2 << 20;
    private static final int CHUNK_BYTES = Integer.getInteger("chunk.bytes", 400_000);

    private final Map<RaftNode, Values> replicas = new LinkedHashMap<>();
    private final AtomicLong acknowledged = new AtomicLong();
    private final MemberEndpoint local;
    private BooleanSupplier isCaughtUp = () -> false;

    /** The thread that should write, if any. */
    private volatile @Nullable Thread writer;

    /** Keeps the last value of each key, and a digest of all writes. The key is what precedes the first space. */
    private static final class Values implements StateMachine {
        private final Map<String, String> values = new HashMap<>();
        private volatile long count;
        private volatile long digest;

        @Override
        public Object runOperation(long index, Object operation) {
            String value = (String) operation;
            if (!value.isEmpty()) {
                digest = 31 * digest + index * value.length();
                count++;
                String key = value.substring(0, value.indexOf(' '));
                values.put(key, key.isEmpty() ? " " : value);
            }
            return "";
        }

        @Override
        public void takeSnapshot(long index, Consumer<Object> chunks) {
            chunks.accept(count + " " + digest);
            StringBuilder chunk = new StringBuilder();
            for (String value : values.values()) {
                if (chunk.append(value).append('\n').length() > CHUNK_BYTES) {
                    chunks.accept(chunk.toString());
                    chunk.setLength(0);
                }
            }
            chunks.accept(chunk.toString());
        }

        @Override
        public void installSnapshot(long index, List<Object> chunks) {
            values.clear();
            chunks.stream()
                    .skip(1)
                    .flatMap(chunk -> ((String) chunk).lines())
                    .forEach(value -> values.put(value.substring(0, value.indexOf(' ')), value));
            String[] totals = ((String) chunks.get(0)).split(" ");
            digest = Long.parseLong(totals[1]);
            count = Long.parseLong(totals[0]);
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }

    private ServiceMain(String[] arguments) throws IOException {
        List<MemberEndpoint> all = IntStream.range(4, arguments.length)
                .mapToObj(i -> MemberEndpoint.of(i - 3, arguments[i]))
                .toList();
        local = all.get(Integer.parseInt(arguments[1]) - 1);
        int groupCount = Integer.parseInt(arguments[2]);
        int port = Integer.parseInt(arguments[3]);
        MemberStore store = MemberStore.open(Path.of(arguments[0]), CLUSTER, local.id());
        if (groupCount == 0) {
            Values values = new Values();
            MicroRaftMember member = MicroRaftMember.builder(CLUSTER, local, all)
                    .listen("127.0.0.1", port)
                    .build(values, OperationCodec.strings(), store.storage());
            member.start();
            replicas.put(member.node(), values);
            isCaughtUp = member::isCaughtUp;
            return;
        }
        MicroRaftGroups groups = MicroRaftGroups.builder(CLUSTER, local, all)
                .listen("127.0.0.1", port)
                .build(OperationCodec.strings());
        groups.start();
        for (long group = 1; group <= groupCount; group++) {
            Values values = new Values();
            Consumer<RaftNodeBuilder> options = raft -> raft.setLocalEndpoint(local)
                    .setInitialGroupMembers(List.copyOf(all))
                    .setStateMachine(values);
            replicas.put(groups.add(group, store.storage(), options).join(), values);
        }
        isCaughtUp = () -> groups.groups().stream().allMatch(groups::isCaughtUp);
    }

    public static void main(String[] arguments) throws IOException {
        ServiceMain member = new ServiceMain(arguments);
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            member.execute(line.split(" "));
            System.out.println(member.status());
        }
        Runtime.getRuntime().halt(0);
    }

    private void execute(String[] command) {
        switch (command[0]) {
            case "write" -> {
                Thread next = new Thread(() -> write(Integer.parseInt(command[1]), Integer.parseInt(command[2])));
                writer = next;
                next.start();
            }
            case "pause" -> writer = null;
            case "transfer" ->
                led().forEach(node -> node.transferLeadership(MemberEndpoint.of(Long.parseLong(command[1]))));
            default -> {}
        }
    }

    private List<RaftNode> led() {
        return replicas.keySet().stream()
                .filter(node -> local.equals(node.getTerm().getLeaderEndpoint()))
                .toList();
    }

    /** Writes to the groups that this member leads. With 0 keys, the state keeps no value. */
    private void write(int bytes, int keys) {
        Semaphore window = new Semaphore((int) Math.max(4, Math.min(200, WINDOW_BYTES / bytes)));
        String padding = " " + "v".repeat(bytes);
        for (long number = 0; Thread.currentThread().equals(writer); ) {
            List<RaftNode> nodes = led();
            if (nodes.isEmpty()) {
                LockSupport.parkNanos(10_000_000);
            }
            for (RaftNode node : nodes) {
                window.acquireUninterruptibly();
                node.replicate(keys == 0 ? padding : number++ % keys + padding).whenComplete((result, failure) -> {
                    acknowledged.addAndGet(failure == null ? 1 : 0);
                    window.release();
                });
            }
        }
    }

    private String status() {
        return "status " + isCaughtUp.getAsBoolean() + " " + led().size() + " " + acknowledged + " "
                + replicas.keySet().stream()
                        .mapToLong(node -> node.getTerm().getTerm())
                        .sum() + " "
                + replicas.values().stream().mapToLong(values -> values.count).sum() + " "
                + replicas.values().stream().mapToLong(values -> values.digest).sum();
    }
}
