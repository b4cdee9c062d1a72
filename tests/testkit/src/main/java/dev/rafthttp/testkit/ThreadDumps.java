package dev.rafthttp.testkit;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionEvaluationListener;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.EvaluatedCondition;
import org.awaitility.core.TimeoutEvent;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * Writes a thread dump to a test's output when a wait times out, before the fixtures are closed. A timeout outside
 * Awaitility can look like any other failure, such as a poll that returns null, so every failure gets a dump. JUnit
 * registers this extension automatically.
 */
public final class ThreadDumps
        implements BeforeAllCallback, TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultConditionEvaluationListener(new ConditionEvaluationListener<Object>() {
            @Override
            public void conditionEvaluated(EvaluatedCondition<Object> condition) {}

            @Override
            public void onTimeout(TimeoutEvent timeout) {
                print(timeout.getDescription());
            }
        });
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        if (!(failure instanceof ConditionTimeoutException)) {
            print(context.getRequiredTestMethod().getName() + " failed");
        }
        throw failure;
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        handleTestExecutionException(context, failure);
    }

    @Override
    public void handleAfterEachMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        handleTestExecutionException(context, failure);
    }

    private static void print(String reason) {
        StringBuilder dump = new StringBuilder("Thread dump: " + reason + "\n");
        for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
            // The first line has the state and the lock's owner. The stack that follows it is truncated.
            dump.append('\n')
                    .append(thread.toString().lines().findFirst().orElseThrow())
                    .append('\n');
            for (StackTraceElement frame : thread.getStackTrace()) {
                dump.append("\tat ").append(frame).append('\n');
            }
        }
        System.err.println(dump);
    }
}
