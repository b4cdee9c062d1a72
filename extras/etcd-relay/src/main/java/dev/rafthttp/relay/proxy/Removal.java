package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import java.time.Instant;
import java.util.Optional;

/**
 * Records the removal of a member. If the removal was made through the API or confirmed by a target, the relay rejects
 * the member's requests itself. If it was only reported in another member's response, the relay forwards that response
 * and takes no further action.
 *
 * @param reportedBy the reporting member, or empty for a removal through the API
 * @param since the time at which the relay learned of the removal
 * @param reason a human-readable cause
 */
public record Removal(MemberId member, Optional<MemberId> reportedBy, Instant since, String reason) {

    /**
     * Creates a record of a removal that was requested through the API, either before or after the relay last
     * restarted.
     */
    public static Removal byApi(MemberId member) {
        return new Removal(member, Optional.empty(), Instant.now(), "DELETE /v1/members/" + member);
    }

    /** Creates a removal confirmed by a target. */
    public static Removal confirmed(MemberId member, MemberId witness) {
        return new Removal(
                member, Optional.of(witness), Instant.now(), "member " + witness + " has confirmed the removal");
    }

    static Removal reported(MemberId member, RemovedMemberException cause) {
        return new Removal(member, Optional.of(cause.reportedBy()), Instant.now(), cause.getMessage());
    }
}
