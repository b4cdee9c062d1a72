package dev.rafthttp.conformance;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.rafthttp.conformance.cases.Case;
import dev.rafthttp.conformance.cases.Cases;
import dev.rafthttp.conformance.cases.ProtocolViolationException;
import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.conformance.member.Fixture;
import dev.rafthttp.conformance.member.Subject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * Runs the test cases as JUnit dynamic tests against one implementation. Restarts the implementation if a test case
 * crashes it.
 */
final class Suite {
    private final Subject subject;
    private final boolean retry;

    private Suite(Subject subject, boolean retry) {
        this.subject = subject;
        this.retry = retry;
    }

    /**
     * Starts an implementation and returns the selected cases. Closing the stream, as JUnit does, stops the
     * implementation.
     *
     * @param command the command line of the implementation; see {@link Fixture} for the placeholders
     * @param cases a regular expression that selects cases by ID prefix
     * @param timeoutFactor the multiplier for all timeouts; if greater than 1, failed cases are retried once
     * @param directory the directory for the implementation's data and output
     */
    static Stream<DynamicTest> start(
            List<String> command, Dialect dialect, String cases, int timeoutFactor, Path directory)
            throws IOException, InterruptedException {
        List<Case> selected = Cases.all().stream()
                .filter(each -> each.id().matches("(" + cases + ").*"))
                .toList();
        if (selected.isEmpty()) {
            throw new IllegalArgumentException("no test case matches '" + cases + "'");
        }
        Suite suite =
                new Suite(new Subject(new Fixture(command), dialect, directory, timeoutFactor), timeoutFactor > 1);
        return selected.stream()
                .map(each -> dynamicTest(each.id(), () -> suite.run(each)))
                .onClose(suite::stop);
    }

    private void run(Case test) throws IOException, InterruptedException {
        test.skipReason(subject).ifPresent(reason -> abort("the implementation " + reason));
        subject.clearDeliveries();
        Optional<Exception> failure = attempt(test);
        if (failure.isPresent() && retry && subject.isAlive()) {
            // Retry once. On a loaded machine, the suite itself can stall for longer than the protocol's 1.5 s silence
            // timeout, which would fail a correct implementation.
            subject.settle();
            failure = attempt(test);
        }
        Optional<String> crash = subject.restartIfDead();
        if (crash.isPresent() || failure.isPresent()) {
            String actual = crash.isPresent() ? crash.get() : describe(failure.get());
            throw new AssertionError(
                    "%s%nsent: %s%nexpected: %s%nrule: %s (section %s)"
                            .formatted(
                                    actual,
                                    test.sent(),
                                    test.expected(),
                                    test.rule(),
                                    test.section().heading()),
                    failure.orElse(null));
        }
    }

    private Optional<Exception> attempt(Case test) throws InterruptedException {
        try {
            test.script().run(subject);
            return Optional.empty();
        } catch (ProtocolViolationException | IOException e) {
            return Optional.of(e);
        }
    }

    /** Returns the failure message, truncated because it can be megabytes long. */
    private static String describe(Exception failure) {
        return failure.getMessage() == null ? "connection closed" : "%.400s".formatted(failure.getMessage());
    }

    private void stop() {
        try {
            subject.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
