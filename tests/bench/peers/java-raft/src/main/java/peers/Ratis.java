package peers;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Three members of Apache Ratis in this process, with its gRPC transport and its log on disk, as they are configured by default.
 * Writes are handed to the leader without a client's connection, as in the other libraries.
 */
public final class Ratis implements BiConsumer<String, byte[]>, Closeable {
    private final RaftGroup group;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();
    private final List<RaftServer> servers = new ArrayList<>();

    /**
     * @param folder for the logs
     * @param ports on loopback, one for each member
     */
    public Ratis(Path folder, List<Integer> ports) throws IOException {
        List<RaftPeer> peers = new ArrayList<>();
        for (int port : ports) {
            peers.add(RaftPeer.newBuilder()
                    .setId("m" + peers.size())
                    .setAddress("127.0.0.1:" + port)
                    .build());
        }
        group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
        for (RaftPeer peer : peers) {
            RaftProperties properties = new RaftProperties();
            GrpcConfigKeys.Server.setPort(
                    properties, Integer.parseInt(peer.getAddress().split(":")[1]));
            RaftServerConfigKeys.setStorageDir(
                    properties, List.of(folder.resolve(peer.getId().toString()).toFile()));
            RaftServer server = RaftServer.newBuilder()
                    .setServerId(peer.getId())
                    .setGroup(group)
                    .setProperties(properties)
                    .setStateMachine(new Store())
                    .build();
            servers.add(server);
            server.start();
        }
    }

    private RaftServer leader() throws IOException {
        for (RaftServer server : servers) {
            if (server.getDivision(group.getGroupId()).getInfo().isLeaderReady()) {
                return server;
            }
        }
        throw new IOException("there is no leader");
    }

    @Override
    public void accept(String key, byte[] value) {
        try {
            RaftServer leader = leader();
            RaftClientReply reply = leader.submitClientRequest(RaftClientRequest.newBuilder()
                    .setClientId(client)
                    .setServerId(leader.getId())
                    .setGroupId(group.getGroupId())
                    .setCallId(calls.incrementAndGet())
                    .setMessage(Message.valueOf(ByteString.copyFrom(Command.of(key, value))))
                    .setType(RaftClientRequest.writeRequestType())
                    .build());
            if (!reply.isSuccess()) {
                throw new IOException("the write was refused: " + reply);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        for (RaftServer server : servers) {
            server.close();
        }
    }

    private static final class Store extends BaseStateMachine {
        private final Command.Keys keys = new Command.Keys();

        @Override
        public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            keys.apply(transaction.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
            updateLastAppliedTermIndex(
                    transaction.getLogEntry().getTerm(), transaction.getLogEntry().getIndex());
            return CompletableFuture.completedFuture(Message.EMPTY);
        }
    }
}
