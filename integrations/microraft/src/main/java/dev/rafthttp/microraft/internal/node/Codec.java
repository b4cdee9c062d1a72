package dev.rafthttp.microraft.internal.node;

import com.google.protobuf.ByteString;
import java.io.IOException;

/** The application's {@code OperationCodec}. Naming that type would make the two packages depend on each other. */
public interface Codec {
    ByteString write(Object operation);

    Object read(ByteString operation) throws IOException;

    ByteString writeChunk(Object chunk);

    Object readChunk(ByteString chunk) throws IOException;
}
