package dev.rafthttp.system.stress;

import dev.rafthttp.Dialect;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * The configuration of one run, derived from a seed. The cluster is a star: the <em>hub</em> exchanges messages with
 * each peer through the process under test.
 *
 * @param dialect the dialect of the peers
 * @param peers how each peer stalls; the first one never does
 * @param hubStalls whether the hub stops reading during the flood
 * @param groups the number of Raft groups besides group 0
 * @param concurrentSends the maximum number of concurrent sends per member
 * @param snapshotKib the size of the snapshot that is sent on each link; 0 for none
 */
record Scenario(
        long seed,
        Topology topology,
        Dialect dialect,
        int heapMib,
        List<Stall> peers,
        boolean hubStalls,
        int groups,
        boolean compression,
        boolean compressibleData,
        boolean tls,
        int concurrentSends,
        Tap tap,
        int snapshotKib) {

    enum Topology {
        /** The hub is the sidecar's node. */
        SIDECAR,
        /** The hub acts as an etcd member, and the peers act as the other members' relays. */
        RELAY_BESIDE_MEMBER,
        /** The hub and the peers act as etcd members. */
        RELAY_ALONE
    }

    enum Stall {
        NONE,
        /** Raft stops accepting entries but still accepts heartbeats. */
        BACKPRESSURE,
        /** The member neither reads nor writes, as after SIGSTOP. */
        FREEZE
    }

    enum Tap {
        NONE,
        TEXT,
        JSON,
        STALLED_JSON
    }

    static Scenario of(long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        List<Topology> cycle = List.of(
                Topology.SIDECAR,
                Topology.SIDECAR,
                Topology.RELAY_BESIDE_MEMBER,
                Topology.RELAY_ALONE,
                Topology.SIDECAR,
                Topology.RELAY_BESIDE_MEMBER,
                Topology.SIDECAR);
        Topology topology = cycle.get(Math.floorMod(seed, cycle.size()));
        boolean isSidecar = topology == Topology.SIDECAR;
        boolean isPush = isSidecar ? random.nextInt(6) > 0 : topology == Topology.RELAY_BESIDE_MEMBER;
        List<Stall> stalls = stalls(random);
        // Favor small heaps, which fill faster and are more likely to expose a failure.
        int heapMib = pick(random, 64, 64, 64, 64, 96, 128, 128, 192, 256, 512);
        // A relay creates one peer for each ordered pair of connected members, and rejects configurations that need
        // more peers than its heap size allows.
        int maxPeers = switch (topology) {
            case RELAY_ALONE -> (int) Math.sqrt(heapMib - 24);
            case RELAY_BESIDE_MEMBER -> (heapMib - 26) * 2 / 3;
            case SIDECAR -> stalls.size();
        };
        List<Stall> peers = stalls.stream().limit(maxPeers).toList();
        return new Scenario(
                seed,
                topology,
                isPush ? Dialect.PUSH : Dialect.ETCD,
                heapMib,
                peers,
                random.nextBoolean() || peers.stream().allMatch(Stall.NONE::equals),
                isSidecar && isPush ? pick(random, 0, 0, 3, 100, 2_000) : 0,
                isPush && random.nextInt(3) == 0,
                random.nextBoolean(),
                random.nextInt(4) == 0,
                pick(random, 1, 1, 2, 8),
                pick(random, Tap.NONE, Tap.NONE, Tap.NONE, Tap.TEXT, Tap.JSON, Tap.STALLED_JSON),
                pick(random, 0, 0, 400, 3_000));
    }

    /** Returns a sidecar scenario with one healthy peer, the given number of frozen peers, and no optional features. */
    static Scenario withFrozenPeers(int frozenPeers, int heapMib) {
        List<Stall> peers = new ArrayList<>(List.of(Stall.NONE));
        peers.addAll(Collections.nCopies(frozenPeers, Stall.FREEZE));
        return new Scenario(
                0, Topology.SIDECAR, Dialect.PUSH, heapMib, peers, false, 0, false, false, false, 1, Tap.NONE, 0);
    }

    private static List<Stall> stalls(RandomGenerator random) {
        int peers = random.nextInt(3) > 0 ? random.nextInt(2, 9) : pick(random, 32, random.nextInt(9, 33));
        double stalledShare = pick(random, 0.2, 0.5, 1.0);
        List<Stall> stalls = new ArrayList<>(List.of(Stall.NONE));
        while (stalls.size() < peers) {
            stalls.add(
                    random.nextDouble() < stalledShare ? pick(random, Stall.BACKPRESSURE, Stall.FREEZE) : Stall.NONE);
        }
        return stalls;
    }

    @SafeVarargs
    static <T> T pick(RandomGenerator random, T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    long heapBytes() {
        return (long) heapMib << 20;
    }
}
