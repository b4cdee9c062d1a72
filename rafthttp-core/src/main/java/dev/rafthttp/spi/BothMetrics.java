package dev.rafthttp.spi;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.raftpb.MessageType;
import java.util.function.Supplier;

/** Reports everything to two receivers. Any thread. */
record BothMetrics(TransportListener first, TransportListener second) implements TransportListener {
    @Override
    public PeerListener forPeer(MemberId id) {
        return new OfPeer(first.forPeer(id), second.forPeer(id));
    }

    @Override
    public PeerListener forUnknown(MemberId id) {
        return new OfPeer(first.forUnknown(id), second.forUnknown(id));
    }

    @Override
    public void exchangeFailed() {
        first.exchangeFailed();
        second.exchangeFailed();
    }

    private record OfPeer(PeerListener first, PeerListener second) implements PeerListener {
        @Override
        public void started(Supplier<PeerStatus> status) {
            first.started(status);
            second.started(status);
        }

        @Override
        public void closed() {
            first.closed();
            second.closed();
        }

        @Override
        public void sent(Lane lane, MessageType type, int messages, long bytes) {
            first.sent(lane, type, messages, bytes);
            second.sent(lane, type, messages, bytes);
        }

        @Override
        public void received(Lane lane, MessageType type, int messages, long bytes) {
            first.received(lane, type, messages, bytes);
            second.received(lane, type, messages, bytes);
        }

        @Override
        public void dropped(Lane lane, MessageType type, DropReason reason) {
            first.dropped(lane, type, reason);
            second.dropped(lane, type, reason);
        }

        @Override
        public void droppedReceived(Lane lane, MessageType type, DropReason reason) {
            first.droppedReceived(lane, type, reason);
            second.droppedReceived(lane, type, reason);
        }

        @Override
        public void inDoubt(Lane lane, long messages) {
            first.inDoubt(lane, messages);
            second.inDoubt(lane, messages);
        }

        @Override
        public void processFailed(Lane lane, MessageType type) {
            first.processFailed(lane, type);
            second.processFailed(lane, type);
        }

        @Override
        public void attached(Lane lane) {
            first.attached(lane);
            second.attached(lane);
        }

        @Override
        public void detached(Lane lane) {
            first.detached(lane);
            second.detached(lane);
        }

        @Override
        public void failed(Lane lane) {
            first.failed(lane);
            second.failed(lane);
        }

        @Override
        public void corrupt(Lane lane) {
            first.corrupt(lane);
            second.corrupt(lane);
        }

        @Override
        public void impersonated() {
            first.impersonated();
            second.impersonated();
        }

        @Override
        public void active(boolean active) {
            first.active(active);
            second.active(active);
        }

        @Override
        public void unreachable() {
            first.unreachable();
            second.unreachable();
        }

        @Override
        public void snapshotSending() {
            first.snapshotSending();
            second.snapshotSending();
        }

        @Override
        public void snapshotSent(long bytes, long nanos) {
            first.snapshotSent(bytes, nanos);
            second.snapshotSent(bytes, nanos);
        }

        @Override
        public void snapshotSendFailed(long bytes) {
            first.snapshotSendFailed(bytes);
            second.snapshotSendFailed(bytes);
        }

        @Override
        public void snapshotReceiving() {
            first.snapshotReceiving();
            second.snapshotReceiving();
        }

        @Override
        public void snapshotReceived(long bytes, long nanos) {
            first.snapshotReceived(bytes, nanos);
            second.snapshotReceived(bytes, nanos);
        }

        @Override
        public void snapshotReceiveFailed(long bytes) {
            first.snapshotReceiveFailed(bytes);
            second.snapshotReceiveFailed(bytes);
        }

        @Override
        public void roundTrip(Lane lane, long nanos) {
            first.roundTrip(lane, nanos);
            second.roundTrip(lane, nanos);
        }
    }
}
