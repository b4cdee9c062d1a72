package dev.rafthttp.sidecarclient;

import java.time.Duration;

/**
 * Observes a {@link SidecarClient}. The methods are called in order on one thread of the client, even if there is a
 * {@code callbackExecutor}, and must not block. Exceptions are logged.
 */
public interface SidecarListener {
    /** Called when a session starts. */
    default void onConnect() {}

    /** Called when a session ends. The client reconnects unless it has {@linkplain SidecarClient#stopped stopped}. */
    default void onDisconnect(Exception cause) {}

    /** Called for each loss, in addition to the report to the {@link dev.rafthttp.RaftCallback}. */
    default void onLoss(Loss loss) {}

    /**
     * Called when the sidecar begins to shut down. A leader should transfer its leadership now.
     *
     * @param grace how long the sidecar continues to carry messages, unless the client is closed first
     */
    default void onDraining(Duration grace) {}
}
