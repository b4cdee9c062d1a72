package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Delivery;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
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
                        "Messages encoded by etcd are delivered unchanged.",
                        "`" + name + "`, captured from etcd " + version.release(),
                        "all captured messages are delivered, except for local message types",
                        subject -> replayed(subject, Capture.load(version, name)),
                        Precondition.MESSAGES,
                        Precondition.CAPTURED_IDS));
            }
        }
        return all;
    }

    private static void replayed(Subject subject, Capture capture)
            throws IOException, ProtocolViolationException, InterruptedException {
        StreamKind kind = capture.kind();
        List<String> expected = capture.values();
        try (Feed feed = subject.feed(kind)) {
            feed.write(capture.bytes());
            long mark = subject.nextMark();
            feed.write(Checks.marked(subject, kind, mark));
            List<Delivery> delivered = subject.awaitDelivery(mark, feed);
            // Wait for any remaining proposals. They are queued separately, so other messages can overtake them.
            while (delivered.size() < expected.size()) {
                delivered.add(subject.nextDelivery());
            }
            expectEqual(expected, delivered.stream().map(Delivery::value).toList());
        }
    }

    /** Compares the messages in order, but allows other messages to overtake proposals. */
    private static void expectEqual(List<String> expected, List<String> delivered) throws ProtocolViolationException {
        for (boolean isProposal : new boolean[] {false, true}) {
            List<String> expectedValues = only(expected, isProposal);
            List<String> actualValues = only(delivered, isProposal);
            if (!expectedValues.equals(actualValues)) {
                List<String> missing = new ArrayList<>(expectedValues);
                actualValues.forEach(missing::remove);
                throw new ProtocolViolationException(
                        missing.isEmpty()
                                ? "messages were delivered out of order"
                                : "message not delivered: " + missing.get(0));
            }
        }
    }

    private static List<String> only(List<String> values, boolean proposals) {
        return values.stream()
                .filter(value -> value.startsWith("type: MsgProp ") == proposals)
                .toList();
    }
}
