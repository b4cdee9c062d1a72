package dev.rafthttp.testkit;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/** Stubs of large interfaces, such as a servlet's request, of which a test needs a few methods. */
public final class Stubs {
    private Stubs() {}

    /** What a call returns. */
    @FunctionalInterface
    public interface Behavior {
        /**
         * Handles a call.
         *
         * @param method its name
         * @param arguments its arguments; empty if there are none
         */
        Object answer(String method, Object[] arguments) throws Throwable;
    }

    /** An implementation whose methods behave as told. Those with a body in the interface keep it. */
    public static <T> T of(Class<T> type, Behavior behavior) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            return behavior.answer(method.getName(), arguments == null ? new Object[0] : arguments);
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
