package dev.rafthttp.kvstore.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.kvstore.kv.proto.Command;
import dev.rafthttp.kvstore.kv.proto.MapChunk;
import dev.rafthttp.microraft.OperationCodec;

/**
 * Serializes the store's operations: a {@link Command} per log entry and {@link MapChunk}s in snapshots. Thread-safe.
 */
public final class KvOperations implements OperationCodec {
    @Override
    public ByteString write(Object operation) {
        if (operation instanceof Command command) {
            return command.toByteString();
        }
        throw unsupported(operation);
    }

    @Override
    public Object read(ByteString operation) throws InvalidProtocolBufferException {
        return Command.parseFrom(operation);
    }

    @Override
    public ByteString writeChunk(Object chunk) {
        if (chunk instanceof MapChunk content) {
            return content.toByteString();
        }
        throw unsupported(chunk);
    }

    @Override
    public Object readChunk(ByteString chunk) throws InvalidProtocolBufferException {
        return MapChunk.parseFrom(chunk);
    }

    private static IllegalArgumentException unsupported(Object value) {
        return new IllegalArgumentException(
                "cannot serialize unsupported type " + value.getClass().getName());
    }
}
