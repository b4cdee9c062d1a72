package dev.rafthttp;

/** The type of a stream; etcd's {@code streamType}. There is one type for each lane except {@link Lane#PIPELINE}. */
public enum StreamType {
    /** The stream of {@link Lane#MSGAPP}, which uses etcd's msgappv2 encoding. */
    MSGAPP(Lane.MSGAPP),
    /** The stream of {@link Lane#MESSAGE}. */
    MESSAGE(Lane.MESSAGE);

    private final Lane lane;

    StreamType(Lane lane) {
        this.lane = lane;
    }

    /** Returns the lane that the stream belongs to. */
    public Lane lane() {
        return lane;
    }

    /** Returns the name used in logs, metrics and JSON. */
    public String label() {
        return lane.label();
    }
}
