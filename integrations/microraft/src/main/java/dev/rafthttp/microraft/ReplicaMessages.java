package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import dev.rafthttp.microraft.internal.node.NodeMessage;
import dev.rafthttp.microraft.internal.node.Payload;
import dev.rafthttp.microraft.proto.Forwarded;
import dev.rafthttp.microraft.proto.MessageContext;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.RaftMessage;
import java.io.IOException;
import java.util.List;

/**
 * Converts a node's messages to raftpb and back. It adds to {@link RaftpbMapping} what MicroRaft's messages lack: a
 * leader's founders, a rejection's hint, runs of chunks, and forwarded requests. Operations and chunks stay encoded. Immutable.
 */
final class ReplicaMessages {
    /** The codec for messages and stores that carry {@link Payload}s. */
    static final OperationCodec PAYLOADS = new OperationCodec() {
        @Override
        public ByteString write(Object operation) {
            return ((Payload) operation).bytes();
        }

        @Override
        public Object read(ByteString operation) {
            return new Payload(operation);
        }

        @Override
        public ByteString writeChunk(Object chunk) {
            return write(chunk);
        }

        @Override
        public Object readChunk(ByteString chunk) {
            return read(chunk);
        }
    };

    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();

    private final RaftpbMapping mapping;

    ReplicaMessages(Object groupId) {
        mapping = new RaftpbMapping(groupId, MODELS, PAYLOADS);
    }

    Message write(RaftEndpoint to, NodeMessage message) throws IOException {
        if (message instanceof NodeMessage.Plain plain) {
            return mapping.write(to, plain.message());
        }
        if (message instanceof NodeMessage.Heartbeat heartbeat) {
            Message raftpb = mapping.write(to, heartbeat.message());
            // WIRE: a follower of version 0.3.0 forwards requests, and acts on a report, only with these two flags.
            MessageContext context = MessageContext.parseFrom(raftpb.getContext()).toBuilder()
                    .setAcceptsForwarded(true)
                    .setConfirmsLeaseReads(true)
                    .setFoundersDigest(heartbeat.foundersDigest())
                    .build();
            return raftpb.toBuilder().setContext(context.toByteString()).build();
        }
        if (message instanceof NodeMessage.Rejection rejection) {
            return mapping.write(to, rejection.message()).toBuilder()
                    .setIndex(rejection.hint())
                    .build();
        }
        if (message instanceof NodeMessage.Snapshot snapshot) {
            return SnapshotMessages.withChunks(mapping.write(to, snapshot.offer()), snapshot);
        }
        if (message instanceof NodeMessage.ChunkRequest request) {
            Message raftpb = mapping.write(to, request.message());
            MessageContext.Builder context = MessageContext.parseFrom(raftpb.getContext()).toBuilder();
            context.getChunkRequestBuilder().setMaxBytes(request.maxBytes());
            return raftpb.toBuilder().setContext(context.build().toByteString()).build();
        }
        if (message instanceof NodeMessage.Departure departure) {
            Forwarded context = Forwarded.newBuilder()
                    .setId(departure.id())
                    .setTerm(departure.term())
                    .setDeparting(true)
                    .build();
            return forwarded(departure.sender(), to, context)
                    .setType(MessageType.MsgReadIndex)
                    .build();
        }
        return message instanceof NodeMessage.Request request
                ? write(to, request)
                : write(to, (NodeMessage.Reply) message);
    }

    private static Message write(RaftEndpoint to, NodeMessage.Request request) {
        Forwarded context = Forwarded.newBuilder()
                .setId(request.id())
                .setTerm(request.term())
                .build();
        Message.Builder raftpb = forwarded(request.sender(), to, context)
                .setType(request.operations().isEmpty() ? MessageType.MsgReadIndex : MessageType.MsgProp);
        request.operations().forEach(operation -> raftpb.addEntriesBuilder().setData(operation.bytes()));
        return raftpb.build();
    }

    private static Message write(RaftEndpoint to, NodeMessage.Reply reply) {
        Forwarded context = Forwarded.newBuilder()
                .setId(reply.id())
                .setIndex(reply.index())
                .setCount(reply.count())
                .setError(reply.error())
                .build();
        return forwarded(reply.sender(), to, context)
                .setType(MessageType.MsgReadIndexResp)
                .build();
    }

    /** As in etcd, a forwarded message has no term of its own, so an observer draws no conclusion from it. */
    private static Message.Builder forwarded(RaftEndpoint from, RaftEndpoint to, Forwarded context) {
        return Message.newBuilder()
                .setFrom(MemberEndpoint.idOf(from))
                .setTo(MemberEndpoint.idOf(to))
                .setContext(context.toByteString());
    }

    /**
     * @throws IllegalArgumentException if no replica sends this type
     * @throws IOException if the message is corrupt
     */
    NodeMessage read(Message raftpb) throws IOException {
        MessageType type = raftpb.getType();
        if (type == MessageType.MsgProp || type == MessageType.MsgReadIndex) {
            Forwarded context = Forwarded.parseFrom(raftpb.getContext());
            if (context.getDeparting()) {
                return new NodeMessage.Departure(
                        MemberEndpoint.of(raftpb.getFrom()), context.getTerm(), context.getId());
            }
            List<Payload> operations = raftpb.getEntriesList().stream()
                    .map(entry -> new Payload(entry.getData()))
                    .toList();
            return new NodeMessage.Request(
                    MemberEndpoint.of(raftpb.getFrom()), context.getTerm(), context.getId(), operations);
        }
        if (type == MessageType.MsgReadIndexResp) {
            Forwarded context = Forwarded.parseFrom(raftpb.getContext());
            return new NodeMessage.Reply(
                    MemberEndpoint.of(raftpb.getFrom()),
                    context.getId(),
                    context.getIndex(),
                    context.getCount(),
                    context.getError());
        }
        if (type == MessageType.MsgSnap) {
            return SnapshotMessages.read(raftpb, mapping);
        }
        RaftMessage message = mapping.read(raftpb);
        if (message instanceof InstallSnapshotResponse request) {
            return new NodeMessage.ChunkRequest(
                    request,
                    MessageContext.parseFrom(raftpb.getContext())
                            .getChunkRequest()
                            .getMaxBytes());
        }
        if (message instanceof AppendEntriesRequest append
                && append.getLogEntries().isEmpty()) {
            return new NodeMessage.Heartbeat(
                    append, MessageContext.parseFrom(raftpb.getContext()).getFoundersDigest());
        }
        return message instanceof AppendEntriesFailureResponse rejection
                ? new NodeMessage.Rejection(rejection, raftpb.getIndex())
                : new NodeMessage.Plain(message);
    }
}
