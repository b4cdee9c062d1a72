package dev.rafthttp.conformance;

import dev.rafthttp.conformance.cases.BrokenRuleException;
import dev.rafthttp.conformance.cases.Case;
import dev.rafthttp.conformance.cases.NotOfferedException;
import dev.rafthttp.conformance.member.Subject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs cases with one implementation, one after the other, and starts it again when a case has ended it. */
final class Suite {
    /** A result shows this many characters of what happened, because a message can be long. */
    private static final int SHOWN_CHARACTERS = 400;

    private final Subject subject;
    private final boolean isBusy;

    /** @param isBusy whether the machine is, so that a case that fails is tried a second time */
    Suite(Subject subject, boolean isBusy) {
        this.subject = subject;
        this.isBusy = isBusy;
    }

    /**
     * Runs cases.
     *
     * @param progress is told each result at once
     */
    List<Result> run(List<Case> cases, Consumer<Result> progress) throws IOException, InterruptedException {
        List<Result> results = new ArrayList<>();
        for (Case each : cases) {
            Result result = run(each);
            results.add(result);
            progress.accept(result);
        }
        return results;
    }

    private Result run(Case tried) throws IOException, InterruptedException {
        Optional<String> hindrance = tried.hindrance(subject);
        if (hindrance.isPresent()) {
            return Result.of(tried, Outcome.SKIPPED, "the implementation " + hindrance.get());
        }
        subject.forget();
        Result result = check(tried);
        if (result.outcome() == Outcome.FAILED && isBusy && subject.isAlive()) {
            // If the machine has held the suite up for 1.5 s, the suite itself has broken a rule.
            subject.settle();
            result = check(tried);
        }
        Optional<String> end = subject.reviveIfDead();
        return end.isPresent() ? Result.of(tried, Outcome.ENDED, end.get()) : result;
    }

    private Result check(Case tried) throws InterruptedException {
        try {
            return Result.of(tried, Outcome.PASSED, tried.script().run(subject));
        } catch (NotOfferedException e) {
            return Result.of(tried, Outcome.SKIPPED, "the implementation " + e.getMessage());
        } catch (BrokenRuleException e) {
            return Result.of(tried, Outcome.FAILED, brief(String.valueOf(e.getMessage())));
        } catch (IOException e) {
            // The implementation closes a connection, or does not respond, where a response is due.
            String reason = e.getMessage();
            return Result.of(tried, Outcome.FAILED, reason == null ? "the connection ended" : brief(reason));
        }
    }

    private static String brief(String text) {
        return text.length() <= SHOWN_CHARACTERS ? text : text.substring(0, SHOWN_CHARACTERS) + "…";
    }
}
