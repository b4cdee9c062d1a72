package dev.rafthttp.sidecarclient;

import java.util.List;

/**
 * A report that messages were dropped or may not have arrived. One report can cover many messages.
 *
 * <p>Only rafthttp creates this record. Its constructor is not API, because a release may add components.
 *
 * @param member the ID of the peer, or 0 if the sidecar could not read the recipient
 * @param groups the affected groups. Empty means all of them, including group 0
 * @param reason the {@linkplain dev.rafthttp.DropReason#label label} of a drop reason, or {@code no_session}. A newer
 *     sidecar may add labels
 * @param detail what was wrong. Empty if the node cannot correct it, as with an unreachable peer
 */
public record Loss(long member, List<Long> groups, String reason, String detail) {
    /** Creates a report. */
    public Loss {
        groups = List.copyOf(groups);
    }
}
