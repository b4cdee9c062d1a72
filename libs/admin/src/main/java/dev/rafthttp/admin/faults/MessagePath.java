package dev.rafthttp.admin.faults;

import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;

/** Receives the messages that leave the fault injector. Implementations must be thread-safe and non-blocking. */
public interface MessagePath {
    /** Forwards a message. The returned stage completes when there is capacity for the next one. */
    CompletionStage<Void> send(Message message);

    /** Closes the stream that would carry the message. */
    void cut(Message message);

    /** Records a message that was dropped by a rule or because the delay queue is full. */
    void dropped(Message message, String reason);
}
