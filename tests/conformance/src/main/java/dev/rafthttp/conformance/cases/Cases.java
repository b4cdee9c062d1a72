package dev.rafthttp.conformance.cases;

import java.util.List;
import java.util.stream.Stream;

/** All cases, in the order in which they are run. */
public final class Cases {
    private Cases() {}

    public static List<Case> all() {
        return Stream.of(
                        OwnResponses.all(),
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
                        Echoes.all(),
                        Captures.all(),
                        Sending.all(),
                        // Last, because a removal cannot be undone.
                        Removal.all())
                .flatMap(List::stream)
                .toList();
    }
}
