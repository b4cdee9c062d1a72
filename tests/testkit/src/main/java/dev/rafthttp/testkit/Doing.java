package dev.rafthttp.testkit;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/** Makes implementations of large interfaces, such as a servlet's request, of which a test needs a few methods. */
public final class Doing {
    private Doing() {}

    /** What a call returns. */
    @FunctionalInterface
    public interface Behavior {
        /**
         * Handles a call.
         *
         * @param method its name
         * @param given its arguments; empty if there are none
         */
        Object to(String method, Object[] given) throws Throwable;
    }

    /** An implementation whose methods behave as told. Those with a body in the interface keep it. */
    public static <T> T as(Class<T> type, Behavior behavior) {
        InvocationHandler handler = (proxy, method, given) -> {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, given);
            }
            return behavior.to(method.getName(), given == null ? new Object[0] : given);
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
