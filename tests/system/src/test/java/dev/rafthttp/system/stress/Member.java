package dev.rafthttp.system.stress;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.system.stress.Scenario.Stall;
import dev.rafthttp.transport.fixture.MessageLoad;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A scripted Raft node in the test JVM. It records message arrivals without retaining the messages. Thread-safe. */
abstract class Member implements AutoCloseable {
    /** The lowest index that marks a MsgApp as a probe. The arrival of each probe is recorded. */
    static final long FIRST_PROBE_INDEX = 1L << 40;

    final MemberId id;

    /** How this member stalls during the flood. */
    final Stall stall;

    /** The drop reason labels reported for messages that this member sent. */
    final Set<String> dropReasons = ConcurrentHashMap.newKeySet();

    private final MessageLoad heartbeats;
    private final Set<Long> probes = ConcurrentHashMap.newKeySet();

    Member(MemberId id, Stall stall, MessageLoad heartbeats) {
        this.id = id;
        this.stall = stall;
        this.heartbeats = heartbeats;
    }

    abstract void send(List<Envelope> envelopes);

    /** Sends a snapshot, ignoring any failure. May block until the peer has accepted the snapshot. */
    abstract void sendSnapshot(Envelope snapshot, ByteString data);

    /** Returns whether this member still has messages queued for the peer. */
    abstract boolean hasBacklog(MemberId peer);

    abstract void beginStall();

    abstract void endStall();

    @Override
    public abstract void close();

    final void onArrival(Envelope envelope) {
        Message message = envelope.message();
        if (message.getType() == MessageType.MsgHeartbeat || message.getType() == MessageType.MsgVote) {
            heartbeats.process(envelope);
        } else if (message.getType() == MessageType.MsgApp && message.getIndex() >= FIRST_PROBE_INDEX) {
            probes.add(message.getIndex());
        }
    }

    final boolean hasProbe(long index) {
        return probes.contains(index);
    }
}
