package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.memory.ChargeLedger;
import java.util.concurrent.CompletionStage;

/** Records the calls in progress, so that the {@link ChargeLedger} does not take them for leaks. Thread-safe. */
final class LedgerCallback extends ForwardingCallback {
    private final ChargeLedger ledger;

    private LedgerCallback(RaftCallback next, ChargeLedger ledger) {
        super(next);
        this.ledger = ledger;
    }

    /** Returns the callback itself unless assertions are enabled. */
    static RaftCallback wrap(RaftCallback callback, ChargeLedger ledger) {
        return ChargeLedger.IS_ENABLED ? new LedgerCallback(callback, ledger) : callback;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        return ledger.during(() -> next.process(envelope));
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
        return ledger.during(() -> next.processSnapshot(snapshot));
    }
}
