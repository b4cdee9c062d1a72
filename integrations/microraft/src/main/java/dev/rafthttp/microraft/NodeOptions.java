package dev.rafthttp.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftNodeReportListener;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the application's options to MicroRaft's builder. It intercepts those that concern the storage and the report
 * listener, because the builder has no getters to check later. Not thread-safe.
 */
final class NodeOptions {
    private final RaftNodeBuilder node;
    private final @Nullable RestoredRaftState restored;
    private RaftNodeReportListener listener = report -> {};

    NodeOptions(RaftNodeBuilder node, @Nullable RestoredRaftState restored) {
        this.node = node;
        this.restored = restored;
    }

    void apply(Consumer<RaftNodeBuilder> options) {
        options.accept((RaftNodeBuilder) Proxy.newProxyInstance(
                RaftNodeBuilder.class.getClassLoader(), new Class<?>[] {RaftNodeBuilder.class}, this::intercept));
    }

    /** Returns the application's report listener, which has not been set on the builder. */
    RaftNodeReportListener listener() {
        return listener;
    }

    private Object intercept(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if (name.equals("setStore") || name.equals("setRestoredState")) {
            throw new IllegalArgumentException("cannot call " + name + " on MicroRaft's builder: pass the store and"
                    + " its restored state to ReplicaStorage.durable instead");
        }
        if (name.equals("setRaftNodeReportListener")) {
            listener = (RaftNodeReportListener) Objects.requireNonNull(arguments[0], "listener");
            return proxy;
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
    }

    private static void checkOwner(RestoredRaftState restored, RaftEndpoint local) {
        RaftEndpoint owner = restored.getLocalEndpointPersistentState().getLocalEndpoint();
        if (!owner.equals(local)) {
            throw new IllegalArgumentException(
                    "cannot start replica " + local + ": the restored state belongs to replica " + owner);
        }
    }
}
