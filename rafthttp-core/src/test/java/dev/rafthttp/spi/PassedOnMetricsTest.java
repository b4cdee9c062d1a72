package dev.rafthttp.spi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.peer.GuardedMetrics;
import dev.rafthttp.raftpb.MessageType;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Metrics that wrap others pass on every event. All methods of {@link PeerListener} have an empty body in the interface, so
 * the compiler says nothing if a wrapper lacks one.
 */
class PassedOnMetricsTest {
    private static final MemberId PEER = MemberId.parse("b");
    private static final Supplier<?> STATUS = () -> {
        throw new AssertionError("nobody has asked for the status");
    };
    private static final Map<Class<?>, Object> ARGUMENTS = Map.of(
            Lane.class,
            Lane.MSGAPP,
            MessageType.class,
            MessageType.MsgApp,
            DropReason.class,
            DropReason.CLOSED,
            Supplier.class,
            STATUS,
            int.class,
            1,
            long.class,
            2L,
            boolean.class,
            true);

    private final List<String> told = new ArrayList<>();

    static Stream<Method> events() {
        return Stream.of(PeerListener.class.getMethods()).filter(method -> !Modifier.isStatic(method.getModifiers()));
    }

    private static String call(String receiver, Method event, Object[] arguments) {
        return receiver + "." + event.getName() + Arrays.toString(arguments);
    }

    private TransportListener recording(String name) {
        InvocationHandler handler = (proxy, event, arguments) -> {
            told.add(call(name, event, arguments == null ? new Object[0] : arguments));
            return null;
        };
        Class<?>[] type = {PeerListener.class};
        return id -> (PeerListener) Proxy.newProxyInstance(PeerListener.class.getClassLoader(), type, handler);
    }

    private static Object[] arguments(Method event) {
        return Stream.of(event.getParameterTypes()).map(ARGUMENTS::get).toArray();
    }

    @ParameterizedTest
    @MethodSource("events")
    void shouldTellBothWhenMetricsAreCombined(Method event) throws ReflectiveOperationException {
        TransportListener both = recording("first").and(recording("second"));

        event.invoke(both.forPeer(PEER), arguments(event));
        event.invoke(both.forUnknown(PEER), arguments(event));

        String first = call("first", event, arguments(event));
        String second = call("second", event, arguments(event));
        assertThat(told).containsExactly(first, second, first, second);
    }

    @Test
    void shouldTellBothOfAFailedExchange() {
        AtomicInteger failed = new AtomicInteger();
        TransportListener counting = new TransportListener() {
            @Override
            public PeerListener forPeer(MemberId id) {
                return PeerListener.NONE;
            }

            @Override
            public void exchangeFailed() {
                failed.incrementAndGet();
            }
        };

        GuardedMetrics.of(counting.and(counting), new VirtualScheduler()).exchangeFailed();

        assertThat(failed).hasValue(2);
    }

    @ParameterizedTest
    @MethodSource("events")
    void shouldTellTheMetricsWhenTheyAreGuarded(Method event) throws ReflectiveOperationException {
        TransportListener guarded = GuardedMetrics.of(recording("metrics"), new VirtualScheduler());

        event.invoke(guarded.forPeer(PEER), arguments(event));

        assertThat(told).containsExactly(call("metrics", event, arguments(event)));
    }
}
