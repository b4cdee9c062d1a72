package dev.rafthttp.testkit;

import java.time.Duration;

/** Scales the duration of soak tests by {@code -Dsoak.percent}, which is 100 by default. */
public final class Soak {
    private Soak() {}

    /** Returns the scaled duration. */
    public static Duration of(Duration nominal) {
        int percent = Integer.parseInt(System.getProperty("soak.percent", "100"));
        if (percent < 1) {
            throw new IllegalArgumentException("soak.percent must be at least 1: " + percent);
        }
        return nominal.multipliedBy(percent).dividedBy(100);
    }
}
