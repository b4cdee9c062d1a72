package dev.rafthttp.bench.ratis;

import dev.rafthttp.testkit.LibraryMember;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A member of one group with the defaults of Apache Ratis, on gRPC without TLS. The state machine does nothing. */
public final class RatisMember implements LibraryMember {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));

    private final ClientId client = ClientId.randomId();
    private final AtomicLong lastCall = new AtomicLong();
    private final RaftServer server;
    private final DivisionInfo replica;

    public RatisMember(Setup setup) throws IOException {
        List<RaftPeer> peers = setup.ports().stream()
                .map(port -> RaftPeer.newBuilder()
                        .setId("member" + port)
                        .setAddress(HOST + ":" + port)
                        .build())
                .toList();
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(setup.directory().toFile()));
        GrpcConfigKeys.Server.setHost(properties, HOST);
        GrpcConfigKeys.Server.setPort(properties, setup.listenPort());
        server = RaftServer.newBuilder()
                .setGroup(RaftGroup.valueOf(GROUP, peers))
                .setServerId(peers.get(setup.index()).getId())
                .setStateMachine(new BaseStateMachine())
                .setOption(setup.isFirstStart() ? StartupOption.FORMAT : StartupOption.RECOVER)
                .setProperties(properties)
                .build();
        server.start();
        replica = server.getDivision(GROUP).getInfo();
    }

    @Override
    public long leaderTerm(int group) {
        return replica.isLeaderReady() ? replica.getCurrentTerm() : 0;
    }

    @Override
    public boolean knowsLeader(int group) {
        return replica.getLeaderId() != null;
    }

    @Override
    public CompletableFuture<?> write(int group, byte[] value) {
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setType(RaftClientRequest.writeRequestType())
                .setGroupId(GROUP)
                .setServerId(server.getId())
                .setClientId(client)
                .setCallId(lastCall.incrementAndGet())
                .setMessage(Message.valueOf(ByteString.copyFrom(value)))
                .build();
        try {
            return server.submitClientRequestAsync(request).thenAccept(RatisMember::requireSuccess);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void requireSuccess(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new CompletionException(reply.getException());
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
