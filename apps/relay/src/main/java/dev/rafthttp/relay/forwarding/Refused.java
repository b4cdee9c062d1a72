package dev.rafthttp.relay.forwarding;

import dev.rafthttp.peer.Refusal;

/**
 * The relay's own response to a request that it does not pass on.
 *
 * @param why in words that name the value and the limit
 */
record Refused(Refusal refusal, String why) {
    /** The body of the response. WIRE: senders recognize most refusals by their exact words, so only some say why. */
    String line() {
        return switch (refusal) {
            case BODY_ENCODED, POST_TOO_LARGE, SNAPSHOT_NO_MESSAGE -> refusal.words() + " (" + why + ")";
            default -> refusal.words();
        };
    }
}
