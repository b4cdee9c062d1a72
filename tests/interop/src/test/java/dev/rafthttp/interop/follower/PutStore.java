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
    // Protobuf field numbers from etcd: InternalRaftRequest{ID = 1, put = 4} and PutRequest{key = 1, value = 2}.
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
        // Set a nonzero request ID. If the ID is 0, etcd looks for it in the request header, which is absent here.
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
            // Ignore the entry. It is a v2 API request written by etcd 3.4 and contains no put. etcd also treats an
            // entry that fails to parse as a v2 request.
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
