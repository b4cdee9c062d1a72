package dev.rafthttp.interop;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.MembershipSequence;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Applies membership changes to an etcd cluster with a {@link FollowingTopology}. Members 1, 2, 3 are named a, b, c.
 */
final class RelayedCluster implements MembershipSequence.Cluster, AutoCloseable {
    /** Allows membership changes while a member is down, which etcd rejects by default. */
    private static final String LENIENT = "--strict-reconfig-check=false";

    private final EtcdCluster etcd;
    private final FollowingTopology topology;

    /** The URLs for each address number. Only the frontend and target URLs are used; both are valid on any host. */
    private final Map<Integer, MemberUrls> addresses = new HashMap<>();

    private int writes;

    RelayedCluster(String version, Topology.Form form, Path directory) {
        String[] flags = Stream.concat(Stream.of(EtcdCluster.STABLE_LEADER_FLAGS), Stream.of(LENIENT))
                .toArray(String[]::new);
        etcd = EtcdCluster.start(EtcdRelease.of(version), form, directory, flags);
        topology = (FollowingTopology) etcd.topology();
        for (int founder = 1; founder <= MembershipSequence.INITIAL_MEMBERS; founder++) {
            addresses.put(founder, member(founder).urls());
        }
    }

    EtcdCluster etcd() {
        return etcd;
    }

    EtcdMember member(int member) {
        return etcd.member(name(member));
    }

    /** Returns the frontend and target URLs for an address number. */
    MemberUrls address(int address) {
        return addresses.computeIfAbsent(address, unused -> topology.place(name(1)));
    }

    @Override
    public void add(int member, int address) {
        etcd.promote(etcd.addLearner(at(topology.place(name(member)), address)));
    }

    @Override
    public void remove(int member) {
        EtcdMember removed = member(member);
        Relay relay = topology.relayOf(removed.name());
        etcd.remove(removed);
        kill(removed, relay);
    }

    @Override
    public void move(int member, int address) {
        EtcdMember moving = member(member);
        MemberUrls moved = at(moving.urls(), address);
        etcd.etcdctlWithRetry(List.of("member", "update", etcd.idOf(moving), "--peer-urls=" + moved.frontend()));
        moving.relocate(moved);
        if (moving.process().isAlive()) {
            moving.process().kill();
            moving.restart();
        }
    }

    @Override
    public void transferLeadership(int member) {
        etcd.transferLeadershipTo(member(member));
    }

    @Override
    public void stop(int member) {
        kill(member(member), topology.relayOf(name(member)));
    }

    private void kill(EtcdMember member, Relay relay) {
        member.process().kill();
        if (topology.isRelayPerMember()) {
            relay.process().kill();
        }
    }

    @Override
    public void start(int member) {
        if (topology.isRelayPerMember()) {
            topology.relayOf(name(member)).restart();
        }
        member(member).restart();
    }

    @Override
    public void restartTransport(int member) {
        Relay relay = topology.relayOf(name(member));
        relay.process().kill();
        relay.restart();
    }

    /** Writes through each running member. A member acknowledges a put only after it has applied the entry. */
    @Override
    public void awaitConvergence() {
        for (EtcdMember member : etcd.running()) {
            String key = "key-" + ++writes;
            await("put to succeed on member " + member.name() + " (log: " + member.log() + ")")
                    .atMost(ClusterScenarios.TIMEOUT)
                    .pollInterval(Duration.ofMillis(200))
                    .ignoreExceptions()
                    .until(() -> etcd.etcdctl(member).run("put", key, "value").equals("OK"));
        }
        if (etcd.running().equals(etcd.members())) {
            etcd.assertSameHash();
        }
    }

    private MemberUrls at(MemberUrls member, int address) {
        return member.withFrontend(address(address).frontend())
                .withReal(address(address).real());
    }

    private static String name(int member) {
        return Character.toString('a' + member - 1);
    }

    @Override
    public void close() {
        etcd.close();
    }
}
