/**
 * Everything that uses MicroRaft's private classes, or depends on the order in which it calls its components. Not API.
 * {@link dev.rafthttp.microraft.internal.node.ManagedNode} owns the node, and the rest of the adapter sees only that
 * class and the types in its signatures.
 *
 * <p>MicroRaft keeps the term, the vote, the log, the membership and the commit index, and handles appends, snapshots
 * and votes at the receiver. Before upgrading it, check every row against its new version:
 *
 * <table>
 * <caption>What this package changes</caption>
 * <tr><th>MicroRaft 0.9</th><th>Instead</th><th>Concerns</th><th>Test</th></tr>
 * <tr><td>Logs a failure of the state machine, and skips the entry or the snapshot</td>
 *     <td>{@code GuardedStateMachine} stops the node</td><td>Safety</td><td>{@code DivergenceTest}</td></tr>
 * <tr><td>Continues after an {@code Error} of the store, and only logs why it has stopped</td>
 *     <td>{@code GuardedStore} stops the node with the cause</td><td>Safety</td><td>{@code DivergenceTest}</td></tr>
 * <tr><td>Keeps the application's objects in its log and its snapshot</td>
 *     <td>It is given {@code Payload}s, which every replica decodes</td><td>Safety</td>
 *     <td>{@code DivergenceTest}</td></tr>
 * <tr><td>Takes the chunks of a snapshot from several members</td>
 *     <td>{@code SnapshotTransfer} offers only the leader's</td><td>Safety</td><td>{@code DivergenceTest}</td></tr>
 * <tr><td>Deletes its own snapshot in place of an abandoned one with the same index</td>
 *     <td>{@code SnapshotReception} deletes the abandoned one first</td><td>Safety</td><td>{@code DivergenceTest}</td></tr>
 * <tr><td>Restores a log that has a gap, or overwrites the start of one that exceeds its capacity</td>
 *     <td>{@code Restoration} refuses it</td><td>Safety</td><td>{@code ReplicaStorageTest}</td></tr>
 * <tr><td>Commits a term's first entry with half of an even number of voters</td>
 *     <td>{@code Replication} waits for a majority</td><td>Safety</td><td>{@code ReplicationTest}</td></tr>
 * <tr><td>Counts a candidate's own vote although it has been removed</td>
 *     <td>{@code Elections} counts only voters</td><td>Safety</td><td>{@code ElectionsTest}</td></tr>
 * <tr><td>Lets any majority of the initial members found a group</td>
 *     <td>{@code Founders} requires all, and the leader's</td><td>Safety</td><td>{@code FoundersTest}</td></tr>
 * <tr><td>Lets a replica vote although its log was lost</td>
 *     <td>{@code LostLog} stops it</td><td>Safety</td><td>{@code LostLogTest}</td></tr>
 * <tr><td>Measures timeouts with the wall clock, and trusts a lease</td>
 *     <td>{@code SteadyClock}; {@code CheckedNode} confirms each such query</td><td>Safety</td>
 *     <td>{@code ReadsTest}</td></tr>
 * <tr><td>Fails at every start after a crash between a snapshot and the role that it implies</td>
 *     <td>{@code Restoration} derives the role</td><td>Liveness</td><td>{@code ReplicaStorageTest}</td></tr>
 * <tr><td>Appends a membership whose voters have no working majority</td>
 *     <td>{@code MembershipChanges} asks them first</td><td>Liveness</td><td>{@code MembershipChangesTest}</td></tr>
 * <tr><td>Appends operations that no follower can receive</td>
 *     <td>{@code Operations} refuses them</td><td>Liveness</td><td>{@code ReplicaContractIT}</td></tr>
 * <tr><td>Fills its log, so that a new leader cannot append its first entry</td>
 *     <td>{@code Operations} leaves a reserve</td><td>Liveness</td><td>{@code PartitionsTest}</td></tr>
 * <tr><td>Limits its log by a count, and its queue not at all</td>
 *     <td>{@code RetainedLog}, {@code HeapBudget} and {@code Inbox} limit their bytes</td><td>Liveness</td>
 *     <td>{@code MemoryLimitsTest}</td></tr>
 * <tr><td>Starts a new term after each election timeout, and waits for its leader timeout</td>
 *     <td>{@code Elections} backs off, and acts on the transport's report</td><td>Liveness, speed</td>
 *     <td>{@code ElectionsTest}</td></tr>
 * <tr><td>Keeps a leader in office with the responses of learners</td>
 *     <td>{@code SilentFollowers} counts only voters</td><td>Liveness</td><td>{@code PartitionsTest}</td></tr>
 * <tr><td>Has no notion of readiness</td>
 *     <td>{@code CatchUp} reads its log</td><td>Liveness</td><td>{@code CatchUpTest}</td></tr>
 * <tr><td>Keeps one append in flight, and steps back one entry for each rejection</td>
 *     <td>{@code Progress} builds all of a leader's messages</td><td>Speed</td><td>{@code ReplicationTest}</td></tr>
 * <tr><td>Transfers one chunk of a snapshot in each round trip, and begins anew at each snapshot</td>
 *     <td>{@code SnapshotTransfer} and {@code SnapshotReception} move runs of chunks</td><td>Liveness, speed</td>
 *     <td>{@code SnapshotTransferTest}</td></tr>
 * <tr><td>Keeps one round of reads in flight</td>
 *     <td>{@code ReadRounds} overlaps them</td><td>Speed</td><td>{@code ReadsTest}</td></tr>
 * <tr><td>Accepts requests only at the leader</td>
 *     <td>{@code Writes} and {@code Reads} forward them</td><td>Speed</td>
 *     <td>{@code WritesTest}, {@code LinearizabilityTest}</td></tr>
 * <tr><td>Blocks for every sync of an entry, a term or a vote</td>
 *     <td>{@code SyncBarrier} holds the messages instead</td><td>Speed</td><td>{@code SyncBarrierTest}</td></tr>
 * <tr><td>Postpones a leadership transfer while a write is in flight</td>
 *     <td>{@code LeadershipTransfer} waits only for that write</td><td>Speed</td>
 *     <td>{@code LeadershipTransferTest}</td></tr>
 * </table>
 */
@NullMarked
package dev.rafthttp.microraft.internal.node;

import org.jspecify.annotations.NullMarked;
