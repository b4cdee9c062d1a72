package dev.rafthttp.examples.list;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.store.MemberStore;
import io.microraft.MembershipChangeMode;
import io.microraft.QueryPolicy;
import io.microraft.RaftNode;
import io.microraft.exception.RaftException;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Replicates a list of words across three members, then adds a fourth member and prints its list. Without an argument, it
 * creates a cluster in a new directory below {@code list.rafthttp}. Given that directory, it continues that cluster. In
 * production, each member would run in its own process.
 */
public final class ReplicatedList {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final List<MemberEndpoint> FOUNDERS = List.of(
            MemberEndpoint.of(1, "http://127.0.0.1:12391"),
            MemberEndpoint.of(2, "http://127.0.0.1:12392"),
            MemberEndpoint.of(3, "http://127.0.0.1:12393"));

    private ReplicatedList() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length > 0) {
            run(Path.of(args[0]), false);
        } else {
            Path data = Files.createTempDirectory(Files.createDirectories(Path.of("list.rafthttp")), "cluster-");
            run(data, true);
            System.out.println("to continue this cluster, pass the argument " + data);
        }
    }

    static void run(Path data, boolean isNew) throws IOException, InterruptedException {
        MemberEndpoint fourth = MemberEndpoint.of(4, "http://127.0.0.1:12394");
        try (Member a = start(FOUNDERS.get(0), data, isNew);
                Member b = start(FOUNDERS.get(1), data, isNew);
                Member c = start(FOUNDERS.get(2), data, isNew)) {
            List<RaftNode> nodes = new ArrayList<>(List.of(a.node(), b.node(), c.node()));
            Object stored =
                    onLeader(nodes, leader -> leader.replicate("").join()).getResult();
            System.out.println("the list begins as " + stored);
            onLeader(nodes, leader -> leader.replicate("hello").join());
            long written =
                    onLeader(nodes, leader -> leader.replicate("world").join()).getCommitIndex();

            try (Member d = start(fourth, data, isNew)) {
                nodes.add(d.node());
                onLeader(nodes, leader -> add(leader, fourth));

                Object words = d.node()
                        .query(
                                "",
                                QueryPolicy.EVENTUAL_CONSISTENCY,
                                Optional.of(written),
                                Optional.of(Duration.ofMinutes(1)))
                        .join()
                        .getResult();
                System.out.println("member 4 has " + words);
            }
        }
    }

    private static Member start(MemberEndpoint local, Path data, boolean isNew) throws IOException {
        Path directory = data.resolve(local.toString());
        MemberStore store = isNew
                ? MemberStore.create(directory, CLUSTER, local.id())
                : MemberStore.open(directory, CLUSTER, local.id());
        MicroRaftMember member = MicroRaftMember.builder(CLUSTER, local, FOUNDERS)
                .onFailure(cause -> {
                    System.err.println("member " + local + " has stopped: " + cause.getMessage());
                    System.exit(1);
                })
                .build(new Words(), OperationCodec.strings(), store.storage());
        member.start();
        return new Member(member, store);
    }

    private record Member(MicroRaftMember member, MemberStore store) implements AutoCloseable {
        RaftNode node() {
            return member.node();
        }

        @Override
        public void close() throws IOException {
            member.close();
            store.close();
        }
    }

    private static boolean add(RaftNode leader, MemberEndpoint member) {
        if (leader.getCommittedMembers().getVotingMembers().contains(member)) {
            return false;
        }
        if (!leader.getCommittedMembers().getMembers().contains(member)) {
            change(leader, member, MembershipChangeMode.ADD_LEARNER);
        }
        // The leader waits a few seconds for the learner to catch up.
        change(leader, member, MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
        return true;
    }

    private static void change(RaftNode leader, MemberEndpoint member, MembershipChangeMode mode) {
        leader.changeMembership(member, mode, leader.getCommittedMembers().getLogIndex())
                .join();
    }

    /**
     * Retries a request until a leader completes it. The request must be idempotent, because a failed attempt may still
     * have taken effect.
     */
    private static <T> T onLeader(List<RaftNode> nodes, Function<RaftNode, T> request) throws InterruptedException {
        while (true) {
            for (RaftNode node : nodes) {
                try {
                    if (node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint())) {
                        return request.apply(node);
                    }
                } catch (CompletionException e) {
                    if (!(e.getCause() instanceof RaftException)) {
                        throw e;
                    }
                    System.out.println("retrying after " + e.getCause());
                }
            }
            Thread.sleep(50);
        }
    }

    /**
     * A state machine that appends each new word to a list and returns the list. An empty string reads the list without
     * changing it.
     */
    private static final class Words implements StateMachine {
        private final List<Object> words = new ArrayList<>();

        @Override
        public Object runOperation(long commitIndex, Object word) {
            if (!word.equals("") && !words.contains(word)) {
                words.add(word);
            }
            return List.copyOf(words);
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            words.forEach(chunks);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            words.clear();
            words.addAll(chunks);
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }
}
