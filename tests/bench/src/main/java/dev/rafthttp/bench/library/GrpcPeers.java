package dev.rafthttp.bench.library;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.bench.link.Certificates;
import dev.rafthttp.microraft.PeerLink;
import dev.rafthttp.raftpb.Message;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A minimal gRPC transport with one stream per peer and no queues or failure reports. Broken streams are not reopened
 * because members never restart during a benchmark.
 */
final class GrpcPeers implements PeerLink {
    private static final String SERVICE = "raft";
    private static final MethodDescriptor<Message, Message> METHOD = MethodDescriptor.<Message, Message>newBuilder()
            .setType(MethodType.BIDI_STREAMING)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "messages"))
            .setRequestMarshaller(ProtoUtils.marshaller(Message.getDefaultInstance()))
            .setResponseMarshaller(ProtoUtils.marshaller(Message.getDefaultInstance()))
            .build();

    private final Server server;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Map<Long, StreamObserver<Message>> streams = new HashMap<>();

    /**
     * @param port the loopback port to listen on
     * @param peers the peer ports by member ID
     */
    GrpcPeers(int port, Map<MemberId, Integer> peers, RaftCallback callback) {
        server = NettyServerBuilder.forAddress(address(port), Certificates.grpcServer())
                .directExecutor()
                .addService(ServerServiceDefinition.builder(SERVICE)
                        .addMethod(METHOD, ServerCalls.asyncBidiStreamingCall(responses -> new Received(callback)))
                        .build())
                .build();
        peers.forEach((peer, at) -> {
            ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", at, Certificates.grpcChannel())
                    .directExecutor()
                    .build();
            channels.add(channel);
            streams.put(
                    peer.value(),
                    ClientCalls.asyncBidiStreamingCall(
                            // Wait for the connection because the peer may not have started yet.
                            channel.newCall(METHOD, CallOptions.DEFAULT.withWaitForReady()), new Responses()));
        });
    }

    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    @Override
    public void start() {
        try {
            server.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void send(Message message) {
        StreamObserver<Message> stream = streams.get(message.getTo());
        if (stream == null) {
            throw new IllegalArgumentException("unknown member " + message.getTo());
        }
        stream.onNext(message);
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow();
    }

    private record Received(RaftCallback callback) implements StreamObserver<Message> {
        @Override
        public void onNext(Message message) {
            try {
                callback.process(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
            } catch (Exception e) {
                throw new IllegalStateException("failed to process message", e);
            }
        }

        @Override
        public void onError(Throwable closed) {
            // Expected when the peer shuts down first.
        }

        @Override
        public void onCompleted() {}
    }

    /** Observes the unused response stream. */
    private static final class Responses implements StreamObserver<Message> {
        @Override
        public void onError(Throwable cause) {
            if (Status.fromThrowable(cause).getCode() != Status.Code.UNAVAILABLE) {
                throw new IllegalStateException("gRPC stream failed", cause);
            }
        }

        @Override
        public void onCompleted() {}

        @Override
        public void onNext(Message message) {
            throw new IllegalStateException("unexpected response: " + message.getType());
        }
    }
}
