package dev.rafthttp.kvstore.node;

import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.admin.config.CannotRunException;

/** The member has been removed from its cluster. It stops, and must not be started again. */
final class RemovedFromClusterException extends CannotRunException {
    RemovedFromClusterException(MemberId member, RemovedMemberException why) {
        super("member " + member + " was removed from its cluster: " + why.getMessage(), why);
    }

    @Override
    public int exitStatus() {
        return 3;
    }
}
