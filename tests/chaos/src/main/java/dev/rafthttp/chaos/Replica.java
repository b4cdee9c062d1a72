package dev.rafthttp.chaos;

import java.util.Map;

/**
 * A member's copy of the store.
 *
 * @param position the index of the last applied change; replicas at the same position must be equal
 * @param entries all keys and values
 */
record Replica(long position, Map<String, String> entries) {}
