package dev.rafthttp.internal.codec;

/** The first byte of each frame of a msgappv2 stream. */
final class MsgAppV2Frame {
    // WIRE: a comment in etcd's source says that MsgApp is type 1, but every etcd release uses 2.
    static final int LINK_HEARTBEAT = 0;
    static final int APP_ENTRIES = 1;
    static final int MSG_APP = 2;

    private MsgAppV2Frame() {}
}
