package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class JetcdTest {
    /** A fake etcd KV service that returns each key as its own value. */
    private static final class Echo extends KVGrpc.KVImplBase {
        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
            response.onNext(RangeResponse.newBuilder()
                    .addKvs(KeyValue.newBuilder().setKey(request.getKey()).setValue(request.getKey()))
                    .build());
            response.onCompleted();
        }
    }

    @Test
    void shouldExchangeMessagesAlongsideJetcd() throws Exception {
        Server etcd = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new Echo())
                .build()
                .start();
        try (Client client = Client.builder().endpoints("http://127.0.0.1:" + etcd.getPort()).build()) {
            ByteSequence key = ByteSequence.from("key", UTF_8);

            assertEquals(key, client.getKVClient().get(key).get(1, TimeUnit.MINUTES).getKvs().get(0).getValue());
            TwoMembers.exchangeMessages();
        } finally {
            etcd.shutdownNow();
        }
    }
}
