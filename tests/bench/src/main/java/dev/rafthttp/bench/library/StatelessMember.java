package dev.rafthttp.bench.library;

import com.google.protobuf.ByteString;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.LibraryMember;
import io.microraft.RaftNode;
import io.microraft.report.RaftTerm;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A durable MicroRaft member for comparison with other libraries: no TLS, and a state machine that does nothing. */
abstract class StatelessMember implements LibraryMember {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    final List<MemberEndpoint> endpoints;
    final MemberEndpoint local;
    final MemberStore store;

    /** The replicas by group. Only the constructor of a subclass adds to it. */
    final List<RaftNode> nodes = new ArrayList<>();

    StatelessMember(Setup setup) throws IOException {
        endpoints = IntStream.range(0, setup.ports().size())
                .mapToObj(i -> MemberEndpoint.of(
                        i + 1L, "http://" + HOST + ":" + setup.ports().get(i)))
                .toList();
        local = endpoints.get(setup.index());
        store = setup.isFirstStart()
                ? MemberStore.create(setup.directory(), MicroRaftStore.CLUSTER, local.id())
                : MemberStore.open(setup.directory(), MicroRaftStore.CLUSTER, local.id());
    }

    @Override
    public long leaderTerm(int group) {
        RaftTerm term = nodes.get(group).getTerm();
        return local.equals(term.getLeaderEndpoint()) ? term.getTerm() : 0;
    }

    @Override
    public boolean knowsLeader(int group) {
        return nodes.get(group).getTerm().getLeaderEndpoint() != null;
    }

    static final class Bytes implements OperationCodec {
        @Override
        public ByteString write(Object operation) {
            return (ByteString) operation;
        }

        @Override
        public Object read(ByteString operation) {
            return operation;
        }

        @Override
        public ByteString writeChunk(Object chunk) {
            return (ByteString) chunk;
        }

        @Override
        public Object readChunk(ByteString chunk) {
            return chunk;
        }
    }

    static final class Stateless implements StateMachine {
        @Override
        public @Nullable Object runOperation(long commitIndex, Object operation) {
            return null;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            chunks.accept(ByteString.EMPTY);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {}

        @Override
        public Object getNewTermOperation() {
            return ByteString.EMPTY;
        }
    }
}
