/**
 * The disks of members. There are two kinds: an SQLite database, and one in memory for members that share a process.
 */
@NullMarked
package dev.rafthttp.kvstore.store;

import org.jspecify.annotations.NullMarked;
