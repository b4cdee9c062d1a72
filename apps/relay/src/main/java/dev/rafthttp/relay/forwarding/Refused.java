package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.protocol.Refusal;
import java.util.Optional;

/**
 * The relay's own response to a request that it does not pass on.
 *
 * @param why in words that name the value and the limit
 * @param allow the method that the path takes, if the method is what is wrong
 */
public record Refused(Refusal refusal, String why, Optional<String> allow) {
    Refused(Refusal refusal, String why) {
        this(refusal, why, Optional.empty());
    }

    /** The body of the response. WIRE: senders recognize most refusals by their exact words, so only some say why. */
    String line() {
        return switch (refusal) {
            case AMBIGUOUS_HEADER, BODY_ENCODED, POST_TOO_LARGE, SNAPSHOT_NO_MESSAGE ->
                refusal.words() + " (" + why + ")";
            default -> refusal.words();
        };
    }
}
