package dev.rafthttp.system.clients;

import dev.rafthttp.junit.RaftCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The members 1 to 3 of an example store, for the {@link FaultMatrix}. */
record StoreCluster(List<RaftMember> members) implements FaultMatrix.Cluster {
    /** The stores create a snapshot every 1,000 entries, and keep up to 256 entries before it. */
    private static final int WRITES_TO_FORCE_SNAPSHOT = 1_400;

    /**
     * Runs every step of the nemesis against a store whose sidecars are a test cluster. It must cause no alarm. The
     * system property {@code rafthttp.members} sets the number of members.
     */
    static void runNemesis(Path program, Path directory, List<RaftMember> members) throws Exception {
        String[] names = IntStream.rangeClosed(1, Integer.getInteger("rafthttp.members", 3))
                .mapToObj(Integer::toHexString)
                .toArray(String[]::new);
        try (RaftCluster cluster = RaftCluster.start(names)) {
            Map<String, RaftMember> byName = new HashMap<>();
            for (String name : names) {
                RaftMember member = new RaftMember(name, directory, cluster.sessionUrl(name));
                member.moveTo(cluster.peerUrl(name));
                members.add(member);
                byName.put(name, member);
            }
            RaftCluster.NodeAction start = name -> byName.get(name).startNode(program, urls(members));
            for (String name : names) {
                start.run(name);
            }
            cluster.enableRestarts(name -> byName.get(name).killNode(), start);
            try (Writers writers = new Writers(members)) {
                String report = cluster.runNemesisRounds(1);
                System.out.println("nemesis with " + program.getFileName() + ": " + writers + "; " + report);
            }
        }
    }

    static String urls(List<RaftMember> members) {
        return members.stream().map(each -> each.id() + "=" + each.peers()).collect(Collectors.joining(","));
    }

    /** Starts the members, and adds them to a list that the caller closes. */
    static StoreCluster start(Path program, Path directory, List<RaftMember> members) throws IOException {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, directory));
        }
        for (RaftMember member : members) {
            member.startSidecar("--enable-faults", "--check-safety");
            member.startNode(program, urls(members));
        }
        return new StoreCluster(members);
    }

    @Override
    public URI sidecar(int member) {
        return get(member).sidecarUrl();
    }

    @Override
    public int leaderOf(int member) {
        return Integer.parseInt(get(member).leader());
    }

    @Override
    public boolean write(int member) throws IOException, InterruptedException {
        return get(member).request("PUT", "/kv/key", "value").statusCode() == 200;
    }

    @Override
    public void forceSnapshot(int leader) {
        IntStream.range(0, WRITES_TO_FORCE_SNAPSHOT)
                .parallel()
                .forEach(i -> get(leader).requestUntilOk("PUT", "/kv/key", "value"));
    }

    @Override
    public void transfer(int leader, int successor) throws IOException, InterruptedException {
        get(leader).request("PUT", "/leader/" + successor, "");
    }

    @Override
    public long applied(int member) {
        return get(member).applied();
    }

    private RaftMember get(int member) {
        return members.get(member - 1);
    }
}
