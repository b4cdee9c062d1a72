package dev.rafthttp.system.stress;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.system.stress.Scenario.Stall;
import dev.rafthttp.transport.fixture.MessageLoad;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.util.IO;

/**
 * A node attached to the sidecar under test. It writes frames directly, because a client would drop part of the flood
 * before it reaches the sidecar. It keeps pinging while it stalls.
 */
final class SidecarNode extends Member {
    private final TestNode node;

    /** Allows only one encoded message in memory at a time. Fair, so that the flood cannot starve the heartbeats. */
    private final Lock writing = new ReentrantLock(true);

    private volatile CompletableFuture<Void> stallEnd = CompletableFuture.completedFuture(null);

    SidecarNode(MemberId id, ClusterId cluster, Scenario scenario, URI api, MessageLoad heartbeats) throws IOException {
        super(id, scenario.hubStalls() ? Stall.FREEZE : Stall.NONE, heartbeats);
        node = TestNode.attach(api, id, cluster);
        new Thread(this::receive, "node-reader").start();
    }

    private void receive() {
        try {
            while (true) {
                ToNode frame = node.socket().read();
                if (frame.hasMessage()) {
                    onMessage(frame.getMessage());
                } else if (frame.hasSnapshotOffer()) {
                    accept(frame.getSnapshotOffer());
                } else if (frame.hasLoss() && !frame.getLoss().getReason().equals(DropReason.UNREACHABLE.label())) {
                    dropReasons.add(frame.getLoss().getReason());
                }
                stallEnd.join();
            }
        } catch (IOException e) {
            // An I/O error is expected when the sidecar is killed at the end of the run. An earlier error still fails
            // the test, because messages stop arriving.
        }
    }

    /** Parses only the fields that precede the entries, which are expensive to parse. */
    private void onMessage(RaftMessage frame) throws IOException {
        CodedInputStream fields = frame.getRaftpb().newCodedInput();
        int scalarBytes = 0;
        while (!fields.isAtEnd() && WireFormat.getTagWireType(fields.readTag()) == WireFormat.WIRETYPE_VARINT) {
            fields.readRawVarint64();
            scalarBytes = fields.getTotalBytesRead();
        }
        Message outline = Message.parseFrom(frame.getRaftpb().substring(0, scalarBytes));
        onArrival(new Envelope(new MemberId(frame.getMember()), frame.getGroup(), outline));
    }

    private void accept(SnapshotOffer offer) {
        try {
            node.fetch(offer, OutputStream.nullOutputStream(), "");
        } catch (IOException e) {
            // The offer may have expired during the stall.
        }
    }

    @Override
    void send(List<Envelope> envelopes) {
        for (Envelope envelope : envelopes) {
            writing.lock();
            try {
                node.sendAll(List.of(envelope));
            } catch (IOException e) {
                throw new UncheckedIOException("failed to write to the sidecar", e);
            } finally {
                writing.unlock();
            }
        }
    }

    /** Sends the data inline to peers with even IDs, and separately to the other peers. */
    @Override
    void sendSnapshot(Envelope snapshot, ByteString data) {
        SendSnapshot.Builder request = SendSnapshot.newBuilder()
                .setMessage(TestNode.frame(snapshot))
                .setInline(snapshot.peer().value() % 2 == 0);
        try {
            TestNode.result(node.sendSnapshot(request, data.newInput()));
        } catch (IOException e) {
            // Ignore the error, because the sidecar may reject a snapshot before reading its data.
        }
    }

    @Override
    boolean hasBacklog(MemberId peer) {
        return false;
    }

    @Override
    void beginStall() {
        if (stall != Stall.NONE) {
            stallEnd = new CompletableFuture<>();
        }
    }

    @Override
    void endStall() {
        stallEnd.complete(null);
    }

    @Override
    public void close() {
        endStall();
        IO.close(node);
    }
}
