package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.microraft.internal.node.Timers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The builder options that a member and groups have in common, apart from their link. Not thread-safe. */
final class HostOptions {
    Consumer<RaftTransportException> onFailure = failure -> {};
    LongFunction<MemberId> memberOf = MemberId::new;
    int threads = 1;
    boolean foundsWithMajority;
    final List<Class<? extends Exception>> rejections = new ArrayList<>();

    /** Tests replace the last two, in order to run on virtual time and to reach the limits with little data. */
    @Nullable Timers timers;

    long heapBytes = Runtime.getRuntime().maxMemory();
}
