package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.config.Version;
import dev.rafthttp.admin.http.CannotListenException;
import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;

/** Base class for commands that run a service until stopped. */
public abstract class ServiceCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceCommand.class);

    public static final String CHECK_CONFIG = "--check-config";

    private static final long POLL_MILLIS = 10;

    protected final CountDownLatch stop;

    private final PrintStream out;

    @Option(
            names = CHECK_CONFIG,
            arity = "0",
            description =
                    "Validate the options and the files that they name, and exit. Binds no port, takes no lock and"
                            + " changes no file, so it can run beside the running process. Only on the command line.")
    private boolean isDryRun;

    /** @param stop counted down to stop the command */
    protected ServiceCommand(PrintStream out, CountDownLatch stop) {
        this.out = out;
        this.stop = stop;
    }

    /** Configures logging, and writes the first line. */
    protected static void startLog(LogOptions log) {
        log.apply();
        LOG.info("{}", Version.current());
    }

    /**
     * Throws what {@link #create} would, without binding, locking or changing anything.
     *
     * @return what this kind of service could not test
     */
    protected abstract List<String> check(ListenAddresses listeners);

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
        if (isDryRun) {
            List<String> untested = check(listeners);
            out.println("The configuration is valid for " + Version.current() + ". Not tested:");
            out.println("- whether these addresses can be bound: " + listeners.urls());
            out.println("- whether the directories can be locked and synced, and have enough space");
            out.println("- whether the other members are reachable, and accept this member");
            untested.forEach(each -> out.println("- " + each));
            return 0;
        }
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
