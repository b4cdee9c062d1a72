package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.http.CannotListenException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Base class for commands that run a service until stopped. */
public abstract class ServiceCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceCommand.class);

    private static final long POLL_MILLIS = 10;

    protected final CountDownLatch stop;

    /** @param stop counted down to stop the command */
    protected ServiceCommand(CountDownLatch stop) {
        this.stop = stop;
    }

    /**
     * Configures logging and creates the service from the options.
     *
     * @param listeners collects the service's listen URLs
     * @return empty if the command was stopped in the meantime
     * @throws OptionException if the options are invalid
     */
    protected abstract Optional<Service> create(ListenAddresses listeners) throws InterruptedException;

    @Override
    public final Integer call() throws InterruptedException {
        ListenAddresses listeners = new ListenAddresses();
        Service service = create(listeners).orElse(null);
        if (service == null) {
            return 0;
        }
        Logs.nameMembers(service::nameOf);
        Shutdown.setGracePeriod(service.grace());
        try (service) {
            service.start();
            Systemd.notifyReady();
            stop.await();
            drain(service);
        } catch (CannotListenException e) {
            throw listeners.attribute(e);
        }
        return 0;
    }

    /**
     * Keeps forwarding messages until the node detaches, so that a node that is also stopping can transfer leadership.
     */
    private static void drain(Service service) throws InterruptedException {
        LOG.info(
                "shutting down; waiting up to {} ms for the Raft node or etcd members to disconnect"
                        + " (signal again to exit immediately)",
                service.grace().toMillis());
        long deadline = System.nanoTime() + service.grace().toNanos();
        service.drain();
        while (service.isAttached() && System.nanoTime() - deadline < 0) {
            Thread.sleep(POLL_MILLIS);
        }
    }
}
