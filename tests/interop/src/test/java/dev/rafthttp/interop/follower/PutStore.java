package dev.rafthttp.interop.follower;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A minimal etcd state machine that applies only puts, to verify that entries arrive intact. Thread-safe. */
final class PutStore {
    // WIRE: InternalRaftRequest{ID = 1, put = 4}, PutRequest{key = 1, value = 2}.
    private static final int ID = 1;
    private static final int PUT = 4;
    private static final int KEY = 1;
    private static final int VALUE = 2;

    private final Map<String, String> puts = new ConcurrentHashMap<>();

    /** Encodes a put request as entry data. */
    static ByteString put(String key, String value) {
        ByteString put = fields(KEY, ByteString.copyFromUtf8(key))
                .addField(VALUE, bytes(ByteString.copyFromUtf8(value)))
                .build()
                .toByteString();
        // etcd matches responses to clients by request ID, and falls back to the request header if the ID is 0.
        return fields(PUT, put)
                .addField(ID, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build()
                .toByteString();
    }

    private static UnknownFieldSet.Builder fields(int number, ByteString value) {
        return UnknownFieldSet.newBuilder().addField(number, bytes(value));
    }

    private static UnknownFieldSet.Field bytes(ByteString value) {
        return UnknownFieldSet.Field.newBuilder().addLengthDelimited(value).build();
    }

    void apply(Entry entry) {
        if (entry.getType() != EntryType.EntryNormal || entry.getData().isEmpty()) {
            return;
        }
        try {
            UnknownFieldSet request = UnknownFieldSet.parseFrom(entry.getData());
            for (ByteString put : request.getField(PUT).getLengthDelimitedList()) {
                UnknownFieldSet fields = UnknownFieldSet.parseFrom(put);
                puts.put(text(fields, KEY), text(fields, VALUE));
            }
        } catch (InvalidProtocolBufferException v2Request) {
            // etcd 3.4 also writes v2 API requests, which fail to parse here and contain no puts. etcd detects them the
            // same way.
        }
    }

    private static String text(UnknownFieldSet fields, int number) {
        return fields.getField(number).getLengthDelimitedList().stream()
                .map(ByteString::toStringUtf8)
                .findFirst()
                .orElse("");
    }

    void clear() {
        puts.clear();
    }

    Map<String, String> puts() {
        return Map.copyOf(puts);
    }
}
