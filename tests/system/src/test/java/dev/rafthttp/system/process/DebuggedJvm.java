package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.ClassType;
import com.sun.jdi.LongValue;
import com.sun.jdi.Method;
import com.sun.jdi.ObjectCollectedException;
import com.sun.jdi.ObjectReference;
import com.sun.jdi.ReferenceType;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.ListeningConnector;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.Event;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.request.BreakpointRequest;
import com.sun.jdi.request.EventRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Another JVM, of which this process is the debugger. So a test chooses the method in which memory runs out, and sees what
 * remains on the heap, while the code there knows of neither.
 */
public final class DebuggedJvm implements AutoCloseable {
    private static final String PACKAGE = "dev.rafthttp.";
    private static final String BUDGET = PACKAGE + "internal.codec.MemoryBudget";
    private static final String ERROR = "java.lang.OutOfMemoryError";
    private static final long START_MILLIS = 120_000;

    private final ListeningConnector connector;
    private final Map<String, Connector.Argument> arguments;
    private final String address;
    private VirtualMachine jvm;

    /** Completed when the error has been thrown that was asked for last. */
    private volatile CompletableFuture<Void> thrown = new CompletableFuture<>();

    /** Begins to listen for the JVM. */
    public DebuggedJvm() throws Exception {
        connector = Bootstrap.virtualMachineManager().listeningConnectors().stream()
                .filter(each -> each.transport().name().equals("dt_socket"))
                .findFirst()
                .orElseThrow();
        arguments = connector.defaultArguments();
        arguments.get("localAddress").setValue("127.0.0.1");
        arguments.get("timeout").setValue(Long.toString(START_MILLIS));
        address = connector.startListening(arguments);
    }

    /** With this option the JVM finds this debugger. It goes on only after {@link #attach}. */
    public String option() {
        return "-agentlib:jdwp=transport=dt_socket,server=n,suspend=n,address=" + address;
    }

    /** Waits for the JVM, which has been started. */
    public void attach() throws Exception {
        jvm = connector.accept(arguments);
        connector.stopListening(arguments);
        Thread events = new Thread(this::handleEvents, "debugger");
        events.setDaemon(true);
        events.start();
    }

    private void handleEvents() {
        try {
            while (true) {
                EventSet set = jvm.eventQueue().remove();
                for (Event event : set) {
                    if (event instanceof BreakpointEvent reached && !thrown.isDone()) {
                        throwError(reached);
                    }
                }
                set.resume();
            }
        } catch (VMDisconnectedException ended) {
            thrown.completeExceptionally(ended);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void throwError(BreakpointEvent reached) throws InterruptedException {
        jvm.eventRequestManager().deleteAllBreakpoints();
        ClassType type = (ClassType) jvm.classesByName(ERROR).get(0);
        Method constructor = type.concreteMethodByName("<init>", "(Ljava/lang/String;)V");
        try {
            while (!thrown.isDone()) {
                try {
                    ObjectReference error = type.newInstance(
                            reached.thread(),
                            constructor,
                            List.of(jvm.mirrorOf("of this test")),
                            ObjectReference.INVOKE_SINGLE_THREADED);
                    reached.thread().stop(error);
                    thrown.complete(null);
                } catch (ObjectCollectedException again) {
                    // Nothing in that JVM refers to the message or the error yet, and its other threads go on.
                }
            }
        } catch (RuntimeException
                | com.sun.jdi.InvalidTypeException
                | com.sun.jdi.ClassNotLoadedException
                | com.sun.jdi.IncompatibleThreadStateException
                | com.sun.jdi.InvocationException e) {
            thrown.completeExceptionally(e);
        }
    }

    /**
     * The next call of a method throws an OutOfMemoryError, and no later one.
     *
     * @param method without {@code dev.rafthttp.}, as in {@code internal.codec.DecodedSize.of}. Its class must have been loaded
     */
    public void failAt(String method) {
        int dot = method.lastIndexOf('.');
        List<ReferenceType> classes = jvm.classesByName(PACKAGE + method.substring(0, dot));
        assertThat(classes).as("loaded classes of %s", method).hasSize(1);
        List<Method> methods = classes.get(0).methodsByName(method.substring(dot + 1)).stream()
                // Not those of the classes above it.
                .filter(each -> each.declaringType().equals(classes.get(0)) && !each.isAbstract())
                .toList();
        assertThat(methods).as("methods %s", method).isNotEmpty();
        thrown = new CompletableFuture<>();
        for (Method each : methods) {
            BreakpointRequest request = jvm.eventRequestManager().createBreakpointRequest(each.location());
            request.setSuspendPolicy(EventRequest.SUSPEND_EVENT_THREAD);
            request.enable();
        }
    }

    /** Waits until the method was called that should fail. */
    public void awaitFailure() throws Exception {
        thrown.get(START_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** What is charged to all memory budgets together. */
    public long chargedBytes() {
        ReferenceType budget = jvm.classesByName(BUDGET).get(0);
        long sum = 0;
        for (ObjectReference each : budget.instances(0)) {
            ObjectReference bytes = (ObjectReference) each.getValue(budget.fieldByName("bytes"));
            LongValue value = (LongValue) bytes.getValue(bytes.referenceType().fieldByName("value"));
            sum += value.value();
        }
        return sum;
    }

    /** Lets go of the JVM, which goes on. */
    @Override
    public void close() {
        if (jvm != null) {
            try {
                jvm.dispose();
            } catch (VMDisconnectedException ended) {
                // It has ended before.
                thrown.completeExceptionally(ended);
            }
        }
    }
}
