package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.PushedFeed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Test cases for extension negotiation and for the extensions that leave the frames unchanged. */
final class Extensions {
    private static final StreamKind MESSAGE = StreamKind.MESSAGE;
    private static final String FULL_ACKS = "full-acks";

    private Extensions() {}

    static List<Case> all() {
        String unknown = "Unknown extensions are ignored, and the response lists only the active ones.";
        String counted =
                "an acknowledgement that reports 2 delivered messages, 1 rejected message and 3 link heartbeats";
        return List.of(
                Case.of(
                        "extension.none",
                        Section.NEGOTIATION,
                        "Every peer supports the base protocol.",
                        "a stream without `X-Rafthttp-Extensions`",
                        "no extensions in the response, and 8-byte acknowledgements",
                        subject -> base(subject, subject.push(MESSAGE)),
                        Precondition.PUSH),
                Case.of(
                        "extension.unknown",
                        Section.NEGOTIATION,
                        unknown,
                        "a stream that offers the unknown extensions `no-such` and `full-acks-9`",
                        "no extensions in the response, and 8-byte acknowledgements",
                        subject -> base(subject, offer(subject, "no-such, full-acks-9")),
                        Precondition.PUSH),
                Case.of(
                        "extension.full-acks",
                        Section.NEGOTIATION,
                        "The response lists the active extensions.",
                        "a `full-acks` stream with 2 valid messages, 1 misaddressed message and 3 link heartbeats",
                        "`full-acks` in the response, and " + counted,
                        subject -> full(subject, FULL_ACKS),
                        Precondition.PUSH),
                Case.of(
                        "extension.list",
                        Section.NEGOTIATION,
                        unknown,
                        "a stream that offers `no-such` in one header and `other,Full-Acks , third` in another",
                        "only `full-acks` in the response, and " + counted,
                        Extensions::listed,
                        Precondition.PUSH),
                Case.of(
                        "extension.full-acks-heartbeat",
                        Section.ACKNOWLEDGEMENTS,
                        "Each acknowledgement identifies a link heartbeat and counts all messages sent before it.",
                        "a `full-acks` stream with 20 messages, each followed by a link heartbeat",
                        "the acknowledgement for link heartbeat N reports N heartbeats and N messages",
                        Extensions::acknowledged,
                        Precondition.PUSH),
                Case.of(
                        "extension.quiet",
                        Section.NEGOTIATION,
                        "With the `quiet` extension, an idle msgapp stream remains open and is still acknowledged.",
                        "a message and a link heartbeat, an idle period, then another message",
                        "the idle stream is acknowledged within 3 s and both messages are delivered",
                        Extensions::quiet,
                        Precondition.PUSH),
                Case.of(
                        "extension.standby",
                        Section.RENEWAL,
                        "A `standby` stream replaces the current stream only when that ends.",
                        "a link heartbeat on a `standby` stream, a last message on the old stream, then one on the new",
                        "the link heartbeat is acknowledged and both messages are delivered",
                        Extensions::standby,
                        Precondition.PUSH));
    }

    private static Request offer(Subject subject, String extensions) {
        return subject.push(MESSAGE).with(Request.EXTENSIONS, extensions);
    }

    /** Returns the extensions listed in the response headers. */
    static Set<String> inUse(Headers response) {
        return Arrays.stream(response.field("x-rafthttp-extensions").split(","))
                .map(token -> token.strip().toLowerCase(Locale.ROOT))
                .filter(token -> !token.isEmpty())
                .collect(Collectors.toSet());
    }

    static void expectInUse(Headers response, Set<String> expected) throws ProtocolViolationException {
        if (!inUse(response).equals(expected)) {
            throw new ProtocolViolationException("unexpected extensions in response: " + inUse(response));
        }
    }

    private static void base(Subject subject, Request request)
            throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed feed = subject.pushedFeed(MESSAGE, request)) {
            expectInUse(feed.response(), Set.of());
            Checks.expectNothingBefore(subject, feed, MESSAGE);
            Acknowledgements.expectCount(subject, feed, 1);
            // Check that acknowledgements are 8 bytes long. In the 24-byte format, the next value would be the number
            // of rejected messages.
            feed.write(MESSAGE.linkHeartbeat());
            long next = feed.acknowledged(subject.limit(Acknowledgements.SILENCE_TIMEOUT));
            if (next != 1) {
                throw new ProtocolViolationException(
                        "acknowledged message count changed unexpectedly from 1 to " + next);
            }
        }
    }

    /** Opens a stream with the given extensions. Skips the case unless the implementation accepts all of them. */
    static PushedFeed open(Subject subject, StreamKind kind, Set<String> tokens) throws IOException {
        String offered = tokens.stream().sorted().collect(Collectors.joining(", "));
        PushedFeed feed = subject.pushedFeed(kind, subject.push(kind).with(Request.EXTENSIONS, offered));
        if (!inUse(feed.response()).containsAll(tokens)) {
            feed.close();
            throw new UnsupportedFeatureException(offered);
        }
        return feed;
    }

    private static void quiet(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed feed = open(subject, StreamKind.MSGAPP, Set.of("quiet"))) {
            Checks.expectNothingBefore(subject, feed, StreamKind.MSGAPP);
            feed.write(StreamKind.MSGAPP.linkHeartbeat());
            Acknowledgements.expectCount(subject, feed, 1);
            feed.acknowledged(subject.limit(Duration.ofSeconds(3)));
            Checks.expectNothingBefore(subject, feed, StreamKind.MSGAPP);
        }
    }

    private static void standby(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed current = subject.pushedFeed(MESSAGE, subject.push(MESSAGE))) {
            Checks.expectNothingBefore(subject, current, MESSAGE);
            try (PushedFeed next = open(subject, MESSAGE, Set.of("standby", FULL_ACKS))) {
                next.write(MESSAGE.linkHeartbeat());
                expectAck(subject, next, 0, 0, 1);
                Checks.expectNothingBefore(subject, current, MESSAGE);
                current.end(subject.limit(Acknowledgements.SILENCE_TIMEOUT));
                Checks.expectNothingBefore(subject, next, MESSAGE);
            }
        }
    }

    private static PushedFeed openFull(Subject subject, String offered) throws IOException {
        PushedFeed feed = subject.pushedFeed(MESSAGE, offer(subject, offered));
        if (inUse(feed.response()).isEmpty()) {
            feed.close();
            throw new UnsupportedFeatureException(FULL_ACKS);
        }
        return feed;
    }

    private static void listed(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        openFull(subject, FULL_ACKS).close();
        try {
            full(subject, "no-such\r\n" + Request.EXTENSIONS + ": other,Full-Acks , third");
        } catch (UnsupportedFeatureException e) {
            throw new ProtocolViolationException("`full-acks` was ignored when offered with other extensions");
        }
    }

    private static void full(Subject subject, String offered)
            throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed feed = openFull(subject, offered)) {
            expectInUse(feed.response(), Set.of(FULL_ACKS));
            byte[] heartbeat = MESSAGE.linkHeartbeat();
            byte[] first = Checks.marked(subject, MESSAGE, subject.nextMark());
            long mark = subject.nextMark();
            feed.write(Frames.join(
                    first,
                    heartbeat,
                    Checks.misaddressed(subject),
                    heartbeat,
                    Checks.marked(subject, MESSAGE, mark),
                    heartbeat));
            expectAck(subject, feed, 2, 1, 3);
            subject.awaitDelivery(mark);
        }
    }

    private static void acknowledged(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed feed = openFull(subject, FULL_ACKS)) {
            for (int i = 1; i <= 20; i++) {
                long mark = subject.nextMark();
                feed.write(Frames.join(Checks.marked(subject, MESSAGE, mark), MESSAGE.linkHeartbeat()));
                expectAck(subject, feed, i, 0, i);
                subject.awaitDelivery(mark);
            }
        }
    }

    /** Reads until the given link heartbeat is acknowledged, then verifies all counters. */
    private static void expectAck(Subject subject, PushedFeed feed, long delivered, long rejected, long heartbeat)
            throws IOException, ProtocolViolationException {
        long end = System.nanoTime()
                + 2 * subject.limit(Acknowledgements.SILENCE_TIMEOUT).toNanos();
        long[] numbers = new long[3];
        while (numbers[2] < heartbeat && System.nanoTime() < end) {
            for (int i = 0; i < numbers.length; i++) {
                numbers[i] = feed.acknowledged(subject.limit(Acknowledgements.SILENCE_TIMEOUT));
            }
        }
        if (!Arrays.equals(numbers, new long[] {delivered, rejected, heartbeat})) {
            throw new ProtocolViolationException(
                    "unexpected acknowledgement counts (delivered, rejected, link heartbeats): "
                            + Arrays.toString(numbers));
        }
    }
}
