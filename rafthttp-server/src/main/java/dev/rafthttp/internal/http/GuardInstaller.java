package dev.rafthttp.internal.http;

import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.component.Container;
import org.eclipse.jetty.util.component.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Installs the {@link MalformedRequestGuard} on each connector of an application's server, when that connector starts.
 * Only then are its configuration and the error handler final, while no request uses them yet. Thread-safe.
 *
 * <p>A context may not know its server before it starts, and Spring Boot adds the connectors to a running server. This
 * class therefore follows the context to the server, and the server to its connectors, through Jetty's listeners.
 */
public final class GuardInstaller implements LifeCycle.Listener, Container.Listener {
    private final Runnable onUnprotected;
    private final AtomicBoolean hasReported = new AtomicBoolean();

    private GuardInstaller(Runnable onUnprotected) {
        this.onUnprotected = onUnprotected;
    }

    /**
     * Protects the server that runs a context, now or later.
     *
     * @param onUnprotected called once if a connector was started too early or hides its HTTP configuration, or if the
     *     application replaces the guard
     */
    public static void protectServerOf(Handler context, Runnable onUnprotected) {
        GuardInstaller installer = new GuardInstaller(onUnprotected);
        context.addEventListener(installer);
        installer.watch(context.getServer());
    }

    private void watch(@Nullable Server server) {
        if (server != null) {
            // Jetty ignores a listener that it already has, and otherwise calls beanAdded for the present connectors.
            server.addEventListener(this);
        }
    }

    @Override
    public void lifeCycleStarting(LifeCycle component) {
        if (component instanceof Connector connector) {
            MalformedRequestGuard.addTo(connector);
            if (!MalformedRequestGuard.protects(connector)) {
                reportUnprotected();
            }
        } else if (component instanceof Handler context && !(component instanceof Server)) {
            watch(context.getServer());
        }
    }

    @Override
    public void beanAdded(Container parent, Object bean) {
        if (bean instanceof Connector connector) {
            connector.addEventListener(this);
            if (connector.isRunning() && !MalformedRequestGuard.protects(connector)) {
                reportUnprotected();
            }
        }
    }

    @Override
    public void beanRemoved(Container parent, Object bean) {
        if (bean instanceof MalformedRequestGuard && parent instanceof Server server && server.isStarted()) {
            reportUnprotected();
        }
    }

    private void reportUnprotected() {
        if (!hasReported.getAndSet(true)) {
            onUnprotected.run();
        }
    }
}
