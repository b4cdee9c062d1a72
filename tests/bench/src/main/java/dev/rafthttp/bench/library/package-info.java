/** MicroRaft with two transports, to compare what a write takes with it and with other Raft libraries. */
@NullMarked
package dev.rafthttp.bench.library;

import org.jspecify.annotations.NullMarked;
