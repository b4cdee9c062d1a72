package dev.rafthttp.microraft.examples;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import io.microraft.MembershipChangeMode;
import io.microraft.QueryPolicy;
import io.microraft.RaftNode;
import io.microraft.statemachine.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Three members replicate a list of words. Then a fourth joins, and prints the list. Usually each has a process of its own. */
final class ReplicatedList {
    private static final List<MemberEndpoint> FOUNDERS = List.of(
            MemberEndpoint.of(1, "http://127.0.0.1:12391"),
            MemberEndpoint.of(2, "http://127.0.0.1:12392"),
            MemberEndpoint.of(3, "http://127.0.0.1:12393"));

    private ReplicatedList() {}

    public static void main(String[] args) throws InterruptedException {
        MemberEndpoint fourth = MemberEndpoint.of(4, "http://127.0.0.1:12394");
        try (MicroRaftMember a = start(FOUNDERS.get(0));
                MicroRaftMember b = start(FOUNDERS.get(1));
                MicroRaftMember c = start(FOUNDERS.get(2))) {
            RaftNode leader = awaitLeader(a.node(), b.node(), c.node());
            leader.replicate("hello").join();
            long written = leader.replicate("world").join().getCommitIndex();

            try (MicroRaftMember d = start(fourth)) {
                long version = leader.getCommittedMembers().getLogIndex();
                leader.changeMembership(fourth, MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER, version)
                        .join();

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

    private static MicroRaftMember start(MemberEndpoint local) {
        MicroRaftMember member = MicroRaftMember.builder(new ClusterId(0xcafe), local, FOUNDERS)
                .build(new Words(), OperationCodec.strings());
        member.start();
        return member;
    }

    private static RaftNode awaitLeader(RaftNode... nodes) throws InterruptedException {
        while (true) {
            for (RaftNode node : nodes) {
                if (node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint())) {
                    return node;
                }
            }
            Thread.sleep(50);
        }
    }

    /** Appends each word, and returns the list. The empty word only reads. */
    private static final class Words implements StateMachine {
        private final List<Object> words = new ArrayList<>();

        @Override
        public Object runOperation(long commitIndex, Object word) {
            if (!word.equals("")) {
                words.add(word);
            }
            return List.copyOf(words);
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            chunks.accept(""); // A snapshot needs at least one chunk.
            words.forEach(chunks);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            words.clear();
            words.addAll(chunks.subList(1, chunks.size()));
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }
}
