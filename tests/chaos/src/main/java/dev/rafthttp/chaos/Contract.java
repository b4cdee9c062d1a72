package dev.rafthttp.chaos;

import dev.rafthttp.chaos.Http.UnexpectedResponseException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that the nodes serve the requests of docs/guides/cluster-tests.md, before any fault. A response that no
 * correct node gives fails at once. Only a missing response or status 5xx is retried.
 *
 * @param startTimeout how long the nodes may take to start, and to elect a leader
 * @param timeout how long a working cluster may take for anything else
 */
record Contract(List<Member> members, Waits waits, Duration startTimeout, Duration timeout) {
    static final String GUIDE = "docs/guides/cluster-tests.md";
    private static final String VALUE = "hello world";

    /** @throws TestFailure if a node breaks the contract */
    void check() throws InterruptedException {
        for (Member member : members) {
            await(
                    "node " + member + " to listen on 0.0.0.0:8080",
                    startTimeout,
                    () -> member.store().status());
        }
        await("a first write", startTimeout, this::writeThroughAny);
        for (Member through : members) {
            String key = "contract-" + through;
            await("member " + through + " to read a missing key", timeout, () -> checkMissing(through, key));
            await(
                    "member " + through + " to accept, forward or redirect a write",
                    timeout,
                    () -> through.store().put(key, VALUE));
            for (Member member : members) {
                await("member " + member + " to return an acknowledged write", timeout, () -> checkValue(member, key));
            }
        }
        for (Member member : members) {
            await("member " + member + " to list its keys", timeout, () -> checkReplica(member, "contract-" + member));
        }
        await("a member to report itself as the leader", timeout, this::checkLeader);
    }

    private void writeThroughAny() throws IOException, InterruptedException {
        List<String> failures = new ArrayList<>();
        for (Member member : members) {
            try {
                member.store().put("contract", VALUE);
                return;
            } catch (UnexpectedResponseException e) {
                throw e;
            } catch (IOException e) {
                failures.add(e.getMessage());
            }
        }
        throw new IOException(String.join("; ", failures));
    }

    private static void checkValue(Member member, String key) throws IOException, InterruptedException {
        Store.Read read = member.store().get(key);
        check(read.member(), "GET /kv/" + key, read.value());
    }

    private static void checkReplica(Member member, String key) throws IOException, InterruptedException {
        check(
                member.name(),
                "key " + key + " in GET /kv/",
                Optional.ofNullable(member.store().replica().get(key)));
    }

    /** A missing value may still be on its way, but another one is wrong. */
    private static void check(String member, String request, Optional<String> value) throws IOException {
        if (!value.equals(Optional.of(VALUE))) {
            String problem = "member " + member + " returned " + Operation.describe(value) + " for " + request
                    + "; expected " + Http.quoted(VALUE) + ", the body of the acknowledged PUT";
            throw value.isEmpty() ? new IOException(problem) : new UnexpectedResponseException(problem);
        }
    }

    private static void checkMissing(Member member, String key) throws IOException, InterruptedException {
        Store.Read read = member.store().get(key);
        if (read.value().isPresent()) {
            throw new UnexpectedResponseException("member " + read.member() + " returned "
                    + Operation.describe(read.value())
                    + " for GET /kv/" + key + ", which this run has not written; expected status 404 or an empty body"
                    + " from a node that starts without data");
        }
    }

    private void checkLeader() throws IOException, InterruptedException {
        Map<Member, Store.Status> all = new LinkedHashMap<>();
        for (Member member : members) {
            all.put(member, member.store().status());
        }
        String responses = "the members responded to GET /status with " + all;
        if (all.values().stream().map(Store.Status::id).distinct().count() < members.size()) {
            throw new UnexpectedResponseException(responses + "; expected a different \"id\" from each");
        }
        Waits.require(
                all.values().stream().anyMatch(Store.Status::isLeader),
                () -> responses + "; expected the leader's \"leader\" to equal its \"id\"");
    }

    private void await(String what, Duration limit, Waits.Attempt attempt) throws InterruptedException {
        try {
            waits.await(what, limit, () -> {
                try {
                    attempt.run();
                } catch (UnexpectedResponseException e) {
                    throw new TestFailure(e.getMessage() + "; see " + GUIDE, e);
                }
            });
        } catch (Waits.ExpiredException e) {
            throw new TestFailure(e.getMessage() + "; see " + GUIDE, e);
        }
    }
}
