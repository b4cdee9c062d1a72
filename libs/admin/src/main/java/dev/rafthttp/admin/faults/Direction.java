package dev.rafthttp.admin.faults;

import dev.rafthttp.admin.json.RoutedMessage;

/** An ordered pair of sender and receiver. */
record Direction(long from, long to) {
    static Direction of(RoutedMessage message) {
        return new Direction(message.from(), message.to());
    }
}
