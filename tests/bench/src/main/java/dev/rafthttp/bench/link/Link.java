package dev.rafthttp.bench.link;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.util.List;

/** A loopback connection between two members in this process. Closing the link closes both ends. */
public interface Link extends AutoCloseable {
    MemberId SENDER = new MemberId(1);
    MemberId RECEIVER = new MemberId(2);

    /**
     * Sends a message or buffers it until {@link #flush}. One thread may send MsgApp while another sends other types.
     */
    void send(Message message);

    /** Writes any buffered messages. The MsgApp sender must call this before it blocks. */
    void flush();

    /** Returns the external processes on the message path. */
    default List<ProcessHandle> processes() {
        return List.of();
    }

    @Override
    void close();
}
