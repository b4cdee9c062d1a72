package dev.rafthttp.nemesis.run;

import com.google.gson.annotations.SerializedName;
import java.util.List;

/** The test's way to kill and start its nodes. Called on the thread of the run. */
@FunctionalInterface
public interface NodeControl {
    enum Action {
        /** Stop the nodes at once, without a flush or a leadership transfer, and close their sessions. */
        @SerializedName("kill")
        KILL,
        /** Start the nodes from their stored data. */
        @SerializedName("start")
        START
    }

    /** Performs an action on the named members. An exception fails the run. */
    void perform(Action action, List<String> members) throws Exception;
}
