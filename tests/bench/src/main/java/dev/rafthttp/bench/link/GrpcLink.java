package dev.rafthttp.bench.link;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.grpc.CallOptions;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A grpc-java server and channel on Netty, with one bidirectional stream per lane. Uses direct executors for
 * maximum throughput.
 */
final class GrpcLink implements Link {
    /** The message size limit, which is larger than any benchmark message. */
    private static final int MAX_MESSAGE_BYTES = 512 << 20;

    /** The initial flow control window. It is large enough that gRPC does not need to increase it during a run. */
    private static final int WINDOW_BYTES = 1 << 20;

    private static final String SERVICE = "raft";
    private static final MethodDescriptor<Message, Message> METHOD = MethodDescriptor.<Message, Message>newBuilder()
            .setType(MethodType.BIDI_STREAMING)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "stream"))
            .setRequestMarshaller(ProtoUtils.marshaller(Message.getDefaultInstance()))
            .setResponseMarshaller(ProtoUtils.marshaller(Message.getDefaultInstance()))
            .build();

    private final Server server;
    private final ManagedChannel channel;
    private final StreamObserver<Message> msgApps;
    private final StreamObserver<Message> others;

    GrpcLink(Consumer<Message> received, boolean hasTls) {
        server = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        hasTls ? Certificates.grpcServer() : InsecureServerCredentials.create())
                .directExecutor()
                .initialFlowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .addService(ServerServiceDefinition.builder(SERVICE)
                        .addMethod(
                                METHOD,
                                ServerCalls.asyncBidiStreamingCall(responses -> new Receiver(received, responses)))
                        .build())
                .build();
        try {
            server.start();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to start the gRPC server", e);
        }
        channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1",
                        server.getPort(),
                        hasTls ? Certificates.grpcChannel() : InsecureChannelCredentials.create())
                .directExecutor()
                .initialFlowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .build();
        msgApps = stream();
        others = stream();
    }

    private StreamObserver<Message> stream() {
        return ClientCalls.asyncBidiStreamingCall(channel.newCall(METHOD, CallOptions.DEFAULT), new Responses());
    }

    @Override
    public void send(Message message) {
        (message.getType() == MessageType.MsgApp ? msgApps : others).onNext(message);
    }

    @Override
    public void flush() {
        // gRPC flushes automatically.
    }

    @Override
    public void close() {
        msgApps.onCompleted();
        others.onCompleted();
        channel.shutdownNow();
        server.shutdownNow();
        try {
            channel.awaitTermination(1, TimeUnit.SECONDS);
            server.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private record Receiver(Consumer<Message> received, StreamObserver<Message> responses)
            implements StreamObserver<Message> {
        @Override
        public void onNext(Message message) {
            received.accept(message);
        }

        @Override
        public void onError(Throwable cause) {
            // Expected on close. The load generator reports any lost messages.
        }

        @Override
        public void onCompleted() {
            responses.onCompleted();
        }
    }

    /** Observes the unused response stream. */
    private static final class Responses implements StreamObserver<Message> {
        @Override
        public void onNext(Message message) {
            throw new IllegalStateException("unexpected response: " + message.getType());
        }

        @Override
        public void onError(Throwable cause) {
            // Expected on close. The load generator reports any lost messages.
        }

        @Override
        public void onCompleted() {}
    }
}
