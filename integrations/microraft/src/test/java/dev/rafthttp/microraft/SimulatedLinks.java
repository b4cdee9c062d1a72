package dev.rafthttp.microraft;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Cuts and slows the links of a {@link SimulatedCluster} in each direction, and reports that as the transport does. */
final class SimulatedLinks {
    private static final int TICK_MILLIS = 250;
    private static final int TIMEOUT_TICKS = 1500 / TICK_MILLIS;

    private final SimulatedCluster cluster;
    private final Map<List<Long>, Link> links = new HashMap<>();

    /** From one member to another. */
    static final class Link {
        boolean isCut;
        long delayMicros = 100;

        /** For how many ticks the sender has been unable to reach the recipient. */
        private int cutTicks;

        private boolean isReportedDown;
    }

    /** @param reports false for a link of the application's that reports nothing */
    SimulatedLinks(SimulatedCluster cluster, boolean reports) {
        this.cluster = cluster;
        if (reports) {
            tick();
        }
    }

    Link link(long from, long to) {
        return links.computeIfAbsent(List.of(from, to), pair -> new Link());
    }

    boolean loses(Message message) {
        return link(message.getFrom(), message.getTo()).isCut;
    }

    long delayMicros(Message message) {
        return link(message.getFrom(), message.getTo()).delayMicros + cluster.random.nextInt(500);
    }

    boolean connects(Member one, Member other) {
        return !link(one.id, other.id).isCut && !link(other.id, one.id).isCut;
    }

    void heal(Member one, Member other) {
        for (Link link : List.of(link(one.id, other.id), link(other.id, one.id))) {
            link.isCut = false;
            link.delayMicros = 100;
        }
    }

    void healAll() {
        links.clear();
    }

    private void tick() {
        for (Member from : cluster.members()) {
            for (Member to : cluster.members()) {
                if (from != to) {
                    report(from, to);
                }
            }
        }
        cluster.schedule(this::tick, TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS));
    }

    /** A peer is down after one timeout if it is silent too, and otherwise after each further one. */
    private void report(Member from, Member to) {
        Link link = link(from.id, to.id);
        link.cutTicks = link.isCut ? link.cutTicks + 1 : 0;
        link.isReportedDown &= link.isCut;
        if (link.cutTicks >= TIMEOUT_TICKS && link.cutTicks % 4 == TIMEOUT_TICKS % 4) {
            from.reportUnreachable(to);
        }
        boolean isDue = link(to.id, from.id).isCut
                ? !link.isReportedDown && link.cutTicks >= TIMEOUT_TICKS
                : link.cutTicks > TIMEOUT_TICKS && link.cutTicks % TIMEOUT_TICKS == 0;
        if (isDue) {
            link.isReportedDown = true;
            from.reportDown(to);
        }
    }
}
