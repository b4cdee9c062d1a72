package dev.rafthttp.nemesis.faults;

import dev.rafthttp.admin.json.RoutedMessage;

/** An ordered pair of sender and receiver. */
record DirectedLink(long from, long to) {
    static DirectedLink of(RoutedMessage message) {
        return new DirectedLink(message.from(), message.to());
    }
}
