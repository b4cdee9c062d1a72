package dev.rafthttp.relay.faults;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;

/** The faults that are made on purpose in what is posted to a member proxy. Any thread. */
public interface PostFaults {
    /** None are made. */
    PostFaults NONE = new PostFaults() {
        @Override
        public boolean takes(Message message, MemberId sender) {
            return false;
        }

        @Override
        public boolean loses(Message snapshot, MemberId sender) {
            return false;
        }
    };

    /** Whether a posted message gets a fault. If so, it gets a response as if it had arrived, and is not passed on. */
    boolean takes(Message message, MemberId sender);

    /** Whether a snapshot with its data is lost. If so, the connection of its sender is closed. */
    boolean loses(Message snapshot, MemberId sender);
}
