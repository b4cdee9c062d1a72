package dev.rafthttp.bench.writes;

import java.io.IOException;

/** A running three-member replicated store. */
interface Store extends AutoCloseable {

    /** Returns the cost of starting the store and electing a leader. */
    Sample startup();

    /** Applies a load that the store's kind {@linkplain StoreKind#supports supports} for the given duration. */
    Sample measure(Load load, int seconds) throws IOException, InterruptedException;

    @Override
    void close();
}
