package dev.rafthttp.system.clients;

import dev.rafthttp.testkit.WriteLoad;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Runs a {@link WriteLoad} with one client per member, and records the acknowledged keys. */
final class Writers implements AutoCloseable {
    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final WriteLoad load;

    Writers(List<RaftMember> members) {
        load = WriteLoad.start(members.stream().map(this::client).toList(), Duration.ofMillis(5));
    }

    private WriteLoad.Client client(RaftMember member) {
        return number -> {
            String key = "key-" + number;
            member.put(key, "value");
            acknowledged.add(key);
        };
    }

    List<String> acknowledged() {
        return List.copyOf(acknowledged);
    }

    long failed() {
        return load.failed();
    }

    void awaitProgress() {
        load.awaitMore(50, RaftMember.TIMEOUT);
    }

    @Override
    public void close() {
        load.close();
    }

    @Override
    public String toString() {
        return load.acknowledged() + " acknowledged writes, " + failed() + " failed, longest pause "
                + load.longestGap().toMillis() + " ms";
    }
}
