package dev.rafthttp.bench.link;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.util.List;

/** Connects one member with another over loopback. Both are in this process, and closing the link closes both ends. */
public interface Link extends AutoCloseable {
    MemberId SENDER = new MemberId(1);
    MemberId RECEIVER = new MemberId(2);

    /**
     * Sends a message, or keeps it until {@link #flush}. One thread sends MsgApp, and one thread sends all other types.
     */
    void send(Message message);

    /** To be called before the thread that sends MsgApp waits. Does nothing in a link that does not collect batches. */
    void flush();

    /** The other processes through which the messages pass. */
    default List<ProcessHandle> processes() {
        return List.of();
    }

    @Override
    void close();
}
