package dev.rafthttp.testkit;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/** Creates stubs for large interfaces, such as servlet requests, when a test needs only a few methods. */
public final class Stubs {
    private Stubs() {}

    /** Supplies the results of stubbed calls. */
    @FunctionalInterface
    public interface Behavior {
        /**
         * Handles a call.
         *
         * @param method the method name
         * @param arguments the arguments, possibly empty
         */
        Object handle(String method, Object[] arguments) throws Throwable;
    }

    /** Returns a stub that delegates abstract methods to {@code behavior}. Default methods run unchanged. */
    public static <T> T of(Class<T> type, Behavior behavior) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            return behavior.handle(method.getName(), arguments == null ? new Object[0] : arguments);
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
