package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.cases.Checks.Bytes;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.Arrays;

/** Helpers for testing frames that are disproportionately expensive to decode. */
final class CostlyFrames {
    private static final int CHUNK_BYTES = 1 << 20;

    private CostlyFrames() {}

    /** Returns many small unknown fields, each of which may cause a decoder to allocate an object. */
    static byte[] unknownFields(int bytes) {
        byte[] one = RaftMessage.unknownField(1);
        byte[] all = new byte[bytes / one.length * one.length];
        for (int at = 0; at < all.length; at += one.length) {
            System.arraycopy(one, 0, all, at, one.length);
        }
        return all;
    }

    /** Returns a script that sends the frame on one stream and verifies that the other stream still works. */
    static Script of(StreamKind kind, Bytes frame) {
        StreamKind other = kind == StreamKind.MSGAPP ? StreamKind.MESSAGE : StreamKind.MSGAPP;
        return subject -> {
            try (Feed feed = subject.feed(kind)) {
                write(feed, frame.apply(subject));
                try (Feed healthy = subject.feed(other)) {
                    long mark = subject.nextMark();
                    healthy.write(Checks.marked(subject, other, mark));
                    subject.awaitDelivery(mark, healthy);
                }
            }
        };
    }

    private static void write(Feed feed, byte[] bytes) {
        try {
            for (int at = 0; at < bytes.length; at += CHUNK_BYTES) {
                feed.write(Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + CHUNK_BYTES)));
            }
        } catch (IOException closed) {
            // The implementation may close the stream before reading the whole frame.
        }
    }
}
