package dev.rafthttp.conformance.cases;

import java.util.List;
import java.util.stream.Stream;

/** Lists all test cases in execution order. */
public final class Cases {
    private Cases() {}

    public static List<Case> all() {
        return Stream.of(
                        Probes.all(),
                        RequestHeaders.all(),
                        Streams.all(),
                        MsgAppFrames.all(),
                        MessageFrames.all(),
                        Posts.all(),
                        Snapshots.all(),
                        Uploads.all(),
                        Acknowledgements.all(),
                        Extensions.all(),
                        BlockStreams.all(),
                        Groups.all(),
                        Batches.all(),
                        Captures.all(),
                        Sending.all(),
                        // Must run last because removing a member is irreversible.
                        Removal.all())
                .flatMap(List::stream)
                .toList();
    }
}
