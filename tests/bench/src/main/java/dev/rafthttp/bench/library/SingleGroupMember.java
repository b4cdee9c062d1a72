package dev.rafthttp.bench.library;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.microraft.MicroRaftMember;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** A member on {@link MicroRaftMember}, with all its defaults. */
public final class SingleGroupMember extends StatelessMember {
    private final MicroRaftMember member;

    public SingleGroupMember(Setup setup) throws IOException {
        super(setup);
        member = MicroRaftMember.builder(MicroRaftStore.CLUSTER, local, endpoints)
                .listen(HOST, setup.listenPort())
                .build(new Stateless(), new Bytes(), store.storage());
        member.start();
        nodes.add(member.node());
    }

    @Override
    public CompletableFuture<?> write(int group, byte[] value) {
        return member.replicate(UnsafeByteOperations.unsafeWrap(value), TIMEOUT);
    }

    @Override
    public CompletableFuture<?> transferLeadership() {
        return member.transferLeadership();
    }

    @Override
    public void close() throws IOException {
        member.close();
        store.close();
    }
}
