package dev.rafthttp.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Where a replica keeps its term, its vote and its log. There is no default, because a replica that restarts without
 * them can make its group lose acknowledged writes. Thread-safe.
 */
public final class ReplicaStorage {
    private final @Nullable RaftStore store;
    private final @Nullable RestoredRaftState restored;
    private volatile boolean isUsed;

    private ReplicaStorage(@Nullable RaftStore store, @Nullable RestoredRaftState restored) {
        this.store = store;
        this.restored = restored;
    }

    /**
     * Returns the storage for one start of a replica that survives restarts. Read the store again for every start.
     *
     * @param store the store that the replica writes to. It must preserve the member URLs, as entries and member lists
     *     that are serialized with {@link RaftpbMapping} do
     * @param restored what the store contains, which is empty only at the replica's first start
     */
    public static ReplicaStorage durable(RaftStore store, Optional<RestoredRaftState> restored) {
        return new ReplicaStorage(Objects.requireNonNull(store, "store"), restored.orElse(null));
    }

    /**
     * Returns the storage for a replica that forgets everything when it stops. It must never start again with the same
     * ID while its group exists: remove it from the group, and add a replica with a new ID.
     */
    public static ReplicaStorage inMemory() {
        return new ReplicaStorage(null, null);
    }

    /** Returns a builder with this storage and the given options. */
    RaftNodeBuilder newNode(Consumer<RaftNodeBuilder> options) {
        if (store != null && isUsed) {
            throw new IllegalStateException(
                    "cannot reuse a ReplicaStorage: its restored state is out of date, because a"
                            + " replica has started with it; read the store again, and pass that to ReplicaStorage.durable");
        }
        RaftNodeBuilder node = RaftNode.newBuilder();
        if (store != null) {
            node.setStore(store);
        }
        if (restored != null) {
            node.setRestoredState(restored);
        }
        options.accept(guard(node));
        return node;
    }

    /** Records that a node is about to start, and to write to the store. */
    void markUsed() {
        isUsed = true;
    }

    /** Intercepts the options that concern the storage, because MicroRaft's builder has no getters to check later. */
    private RaftNodeBuilder guard(RaftNodeBuilder node) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            String name = method.getName();
            if (name.equals("setStore") || name.equals("setRestoredState")) {
                throw new IllegalArgumentException("cannot call " + name + " on MicroRaft's builder: pass the store and"
                        + " its restored state to ReplicaStorage.durable instead");
            }
            // The restored state contains the endpoints, and MicroRaft rejects a builder that has both.
            if (restored != null && name.equals("setLocalEndpoint")) {
                checkOwner(restored, (RaftEndpoint) arguments[0]);
                return proxy;
            }
            if (restored != null && name.equals("setInitialGroupMembers")) {
                return proxy;
            }
            try {
                Object result = method.invoke(node, arguments);
                return result instanceof RaftNodeBuilder ? proxy : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (RaftNodeBuilder) Proxy.newProxyInstance(
                RaftNodeBuilder.class.getClassLoader(), new Class<?>[] {RaftNodeBuilder.class}, handler);
    }

    private static void checkOwner(RestoredRaftState restored, RaftEndpoint local) {
        RaftEndpoint owner = restored.getLocalEndpointPersistentState().getLocalEndpoint();
        if (!owner.equals(local)) {
            throw new IllegalArgumentException(
                    "cannot start replica " + local + ": the restored state belongs to replica " + owner);
        }
    }
}
