package dev.rafthttp.internal.snapshot;

import dev.rafthttp.internal.protocol.Refusal;
import java.io.IOException;

/** An upload cannot go on. The message goes to the sender. */
public final class UploadRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    private final Refusal refusal;

    public UploadRefusedException(Refusal refusal, String why) {
        super(why);
        this.refusal = refusal;
    }

    Refusal refusal() {
        return refusal;
    }
}
