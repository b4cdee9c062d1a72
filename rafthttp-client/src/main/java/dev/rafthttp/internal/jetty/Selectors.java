package dev.rafthttp.internal.jetty;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.util.component.Container;

/** Finds the selector threads of a Jetty client or server. */
public final class Selectors {
    private Selectors() {}

    /**
     * Returns an executor for each running selector, keyed by description. Tasks run between selects.
     *
     * @param owner the prefix for each description
     */
    public static Map<String, Executor> of(String owner, Container jetty) {
        Map<String, Executor> selectors = new LinkedHashMap<>();
        for (ManagedSelector selector : jetty.getContainedBeans(ManagedSelector.class)) {
            if (selector.isRunning()) {
                selectors.put(owner + " selector " + selectors.size(), task -> selector.submit(any -> task.run()));
            }
        }
        return selectors;
    }
}
