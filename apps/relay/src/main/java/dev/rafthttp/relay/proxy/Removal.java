package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import java.time.Instant;
import java.util.Optional;

/**
 * A member that has been removed. If the relay's API says so, or a target confirms it, all its requests are refused. If another member
 * only says so in a response, the relay refuses nothing by itself, and passes each such response on.
 *
 * @param reportedBy the member that said so; empty if the relay's API did
 * @param since when
 * @param reason for people
 */
public record Removal(MemberId member, Optional<MemberId> reportedBy, Instant since, String reason) {

    /** By the API, in this run or an earlier one. */
    public static Removal byApi(MemberId member) {
        return new Removal(member, Optional.empty(), Instant.now(), "DELETE /v1/members/" + member);
    }

    /** By a target of the relay, when it was asked. */
    public static Removal confirmed(MemberId member, MemberId witness) {
        return new Removal(
                member, Optional.of(witness), Instant.now(), "member " + witness + " has confirmed the removal");
    }

    static Removal told(MemberId member, RemovedMemberException cause) {
        return new Removal(member, Optional.of(cause.reportedBy()), Instant.now(), cause.getMessage());
    }
}
