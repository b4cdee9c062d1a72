package dev.rafthttp.chaos;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** A store in memory that fails or forgets writes when a test says so. */
final class ScriptedStore implements Store {
    private final Map<String, String> entries = new ConcurrentHashMap<>();
    private volatile boolean isBroken;
    private volatile boolean isForgetful;

    /** Sets whether it refuses everything. */
    void breakDown(boolean broken) {
        isBroken = broken;
    }

    /** Acknowledges all further writes, but forgets them. */
    void forget() {
        isForgetful = true;
    }

    @Override
    public void put(String key, String value) throws IOException {
        refuseIfBroken();
        if (!isForgetful) {
            entries.put(key, value);
        }
    }

    @Override
    public Optional<String> get(String key) throws IOException {
        refuseIfBroken();
        return Optional.ofNullable(entries.get(key));
    }

    @Override
    public Replica replica() throws IOException {
        refuseIfBroken();
        return new Replica(entries.size(), Map.copyOf(entries));
    }

    @Override
    public boolean isLeader() throws IOException {
        refuseIfBroken();
        return true;
    }

    private void refuseIfBroken() throws IOException {
        if (isBroken) {
            throw new IOException("broken, as the script says");
        }
    }
}
