package dev.rafthttp.internal.protocol;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.util.function.Predicate;

/**
 * Asks Raft whether a member has been removed. If the callback throws, the member is assumed not to be removed, because
 * wrongly reporting a removal would stop that member permanently. Thread-safe.
 */
public final class RemovalCheck implements Predicate<MemberId> {
    private final Predicate<MemberId> isIdRemoved;
    private final RateLimitedLogger log = new RateLimitedLogger(RemovalCheck.class);

    public RemovalCheck(Predicate<MemberId> isIdRemoved) {
        this.isIdRemoved = isIdRemoved;
    }

    @Override
    public boolean test(MemberId id) {
        boolean wasInterrupted = Interrupts.isSet();
        try {
            return isIdRemoved.test(id);
        } catch (Throwable e) {
            Interrupts.setIfThrown(e);
            FatalErrors.report(e);
            log.error("isIdRemoved failed for member {}; assuming the member has not been removed", id, e);
            return false;
        } finally {
            Interrupts.restore(wasInterrupted);
        }
    }
}
