package dev.rafthttp.admin.faults;

import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;

/** Where a message goes after fault injection. Any thread. No method blocks. */
public interface MessagePath {
    /** Sends a message on. The stage is completed when there is capacity for the next one. */
    CompletionStage<Void> send(Message message);

    /** Closes the stream that would carry a message. */
    void cut(Message message);

    /** A message is lost on purpose, or because too many are delayed. */
    void dropped(Message message, String reason);
}
