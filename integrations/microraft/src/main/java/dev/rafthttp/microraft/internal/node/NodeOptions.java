package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftNodeReportListener;
import io.microraft.statemachine.StateMachine;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the application's options to MicroRaft's builder. It intercepts those that the adapter must check or wrap,
 * because the builder has no getters. Not thread-safe.
 */
final class NodeOptions {
    private static final Map<String, Class<?>> CAPTURED = Map.of(
            "setRaftNodeReportListener", RaftNodeReportListener.class,
            "setStateMachine", StateMachine.class,
            "setExecutor", RaftNodeExecutor.class,
            "setRandom", Random.class);

    private final RaftNodeBuilder node;
    private final @Nullable RestoredRaftState restored;
    private final Map<Class<?>, Object> captured = new HashMap<>();

    NodeOptions(RaftNodeBuilder node, @Nullable RestoredRaftState restored) {
        this.node = node;
        this.restored = restored;
    }

    void apply(Consumer<RaftNodeBuilder> options) {
        options.accept((RaftNodeBuilder) Proxy.newProxyInstance(
                RaftNodeBuilder.class.getClassLoader(), new Class<?>[] {RaftNodeBuilder.class}, this::intercept));
    }

    /** Returns one of the application's components, which has not been set on the builder. */
    <T> Optional<T> get(Class<T> type) {
        return Optional.ofNullable(type.cast(captured.get(type)));
    }

    private Object intercept(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if (name.equals("setStore") || name.equals("setRestoredState")) {
            throw new IllegalArgumentException("cannot call " + name + " on MicroRaft's builder: pass the store and"
                    + " its restored state to ReplicaStorage.durable instead");
        }
        Class<?> component = CAPTURED.get(name);
        if (component != null) {
            captured.put(component, Objects.requireNonNull(arguments[0], name));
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
