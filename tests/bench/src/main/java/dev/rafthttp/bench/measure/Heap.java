package dev.rafthttp.bench.measure;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/**
 * Measures heap use and GC pauses in this process. The longest pause excludes collections forced by {@link #liveBytes}.
 */
public final class Heap {
    private static final String EXPLICIT_GC_CAUSE = "System.gc()";

    private final AtomicLong longestPauseMillis = new AtomicLong();

    /** The stop-the-world collectors. Newer JVMs also list concurrent ones, which are excluded. */
    private final List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().contains("Concurrent"))
            .toList();

    public Heap() {
        for (GarbageCollectorMXBean collector : collectors) {
            ((NotificationEmitter) collector)
                    .addNotificationListener((notification, handback) -> collected(notification), null, null);
        }
    }

    private void collected(Notification notification) {
        if (notification.getUserData() instanceof CompositeData data
                && GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION.equals(notification.getType())) {
            GarbageCollectionNotificationInfo collection = GarbageCollectionNotificationInfo.from(data);
            if (!collection.getGcCause().equals(EXPLICIT_GC_CAUSE)) {
                longestPauseMillis.accumulateAndGet(collection.getGcInfo().getDuration(), Math::max);
            }
        }
    }

    /** Returns the used heap in bytes after a full collection. */
    public static long liveBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /** Returns the longest pause since the previous call. */
    public long takeLongestPauseMillis() {
        return longestPauseMillis.getAndSet(0);
    }

    /** Returns the cumulative collection time in milliseconds. */
    public long collectionMillis() {
        return collectors.stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
    }
}
