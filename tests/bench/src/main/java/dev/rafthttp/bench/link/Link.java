package dev.rafthttp.bench.link;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.util.List;

/** A loopback connection between two members in this process. Closing the link closes both ends. */
public interface Link extends AutoCloseable {
    MemberId SENDER = new MemberId(1);
    MemberId RECEIVER = new MemberId(2);

    /**
     * Sends a message or buffers it until {@link #flush} is called. One thread may send MsgApp messages while another
     * thread sends messages of other types.
     */
    void send(Message message);

    /** Writes any buffered messages. The thread that sends MsgApp messages must call this method before it blocks. */
    void flush();

    /** Returns the external processes that messages pass through. */
    default List<ProcessHandle> processes() {
        return List.of();
    }

    @Override
    void close();
}
