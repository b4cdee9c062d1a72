package peers;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/** What an entry of the log has: the length of a key, the key, and its value. */
final class Command {
    private Command() {}

    static ByteBuffer of(String key, byte[] value) {
        byte[] name = key.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(1 + name.length + value.length)
                .put((byte) name.length)
                .put(name)
                .put(value)
                .flip();
    }

    /** The state machine that all libraries get: a sorted map, as that of the demo. */
    static final class Keys {
        private final Map<String, byte[]> entries = new TreeMap<>();

        synchronized void apply(ByteBuffer command) {
            byte[] key = new byte[command.get()];
            command.get(key);
            byte[] value = new byte[command.remaining()];
            command.get(value);
            entries.put(new String(key, StandardCharsets.UTF_8), value);
        }
    }
}
