package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rafthttp.raftpb.Message;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.protobuf.ProtoUtils;
import org.junit.jupiter.api.Test;

class GrpcTest {
    @Test
    void shouldExchangeMessages() throws Exception {
        TwoMembers.exchangeMessages();
    }

    @Test
    void shouldMarshalRaftMessagesWithGrpc() {
        Marshaller<Message> marshaller = ProtoUtils.marshaller(Message.getDefaultInstance());
        Message message = Message.newBuilder().setTerm(7).build();

        assertEquals(message, marshaller.parse(marshaller.stream(message)));
    }
}
