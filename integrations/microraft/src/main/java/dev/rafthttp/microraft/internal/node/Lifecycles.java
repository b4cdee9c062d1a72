package dev.rafthttp.microraft.internal.node;

import io.microraft.lifecycle.RaftNodeLifecycleAware;

/** Lets a wrapper pass MicroRaft's lifecycle calls to the application's component. */
final class Lifecycles {
    private static final RaftNodeLifecycleAware NONE = new RaftNodeLifecycleAware() {};

    private Lifecycles() {}

    static RaftNodeLifecycleAware of(Object component) {
        return component instanceof RaftNodeLifecycleAware aware ? aware : NONE;
    }
}
