package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.member.Taken;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Test cases that replay streams captured from etcd's transport. */
final class Captures {
    private static final List<String> STREAMS = List.of(
            "message-all-types",
            "message-link-heartbeats",
            "msgappv2-extreme-values",
            "msgappv2-link-heartbeats",
            "msgappv2-random",
            "msgappv2-seed-sequence",
            "msgappv2-zero-state");

    private Captures() {}

    static List<Case> all() {
        List<Case> all = new ArrayList<>();
        for (Capture.Version version : Capture.Version.values()) {
            for (String name : STREAMS) {
                all.add(Case.of(
                        "capture." + version.label() + "-" + name,
                        name.startsWith("msgappv2") ? Section.MSGAPP_FRAMES : Section.MESSAGE_FRAMES,
                        "What etcd writes is delivered with exactly its values.",
                        "`" + name + "`, as etcd " + version.release() + " wrote it",
                        "Raft gets what etcd was given, without the types that Raft only sends to itself",
                        subject -> replayed(subject, Capture.load(version, name)),
                        Need.MESSAGES,
                        Need.CAPTURED_IDS));
            }
        }
        return all;
    }

    private static void replayed(Subject subject, Capture capture)
            throws IOException, BrokenRuleException, InterruptedException {
        StreamKind kind = capture.kind();
        List<String> expected = capture.values();
        try (Feed feed = subject.feed(kind)) {
            feed.write(capture.bytes());
            long mark = subject.nextMark();
            feed.write(Checks.marked(subject, kind, mark));
            List<Taken> taken = subject.takenBefore(mark, feed);
            // Proposals may be delivered late.
            while (taken.size() < expected.size()) {
                taken.add(subject.nextTaken());
            }
            expectEqual(expected, taken.stream().map(Taken::value).toList());
        }
    }

    /** Compares the messages in order, but allows other messages to overtake proposals. */
    private static void expectEqual(List<String> expected, List<String> taken) throws BrokenRuleException {
        for (boolean isProposal : new boolean[] {false, true}) {
            List<String> wanted = only(expected, isProposal);
            List<String> got = only(taken, isProposal);
            if (!wanted.equals(got)) {
                List<String> missing = new ArrayList<>(wanted);
                got.forEach(missing::remove);
                throw new BrokenRuleException(
                        missing.isEmpty() ? "Raft got them in another order" : "Raft did not get " + missing.get(0));
            }
        }
    }

    private static List<String> only(List<String> values, boolean proposals) {
        return values.stream()
                .filter(value -> value.startsWith("type: MsgProp ") == proposals)
                .toList();
    }
}
