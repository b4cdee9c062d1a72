package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import java.time.Instant;
import java.util.Optional;

/**
 * A member that has been removed. If the relay's API says so, all its requests are refused until it is put again. If another member
 * says so, the relay refuses nothing by itself, and only passes each such response on.
 *
 * @param toldBy the member that said so; empty if the relay's API did
 * @param since when
 * @param reason for people
 */
public record Removal(MemberId member, Optional<MemberId> toldBy, Instant since, String reason) {

    /** By the API, in this run or an earlier one. */
    static Removal byApi(MemberId member) {
        return new Removal(member, Optional.empty(), Instant.now(), "DELETE /v1/members/" + member);
    }

    static Removal told(MemberId member, RemovedMemberException cause) {
        return new Removal(member, Optional.of(cause.toldBy()), Instant.now(), cause.getMessage());
    }
}
