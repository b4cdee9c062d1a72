package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Mixin;

/** A command that runs until it is told to stop. */
public abstract class ServiceCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceCommand.class);

    private static final long POLL_MILLIS = 10;

    private final ValidationErrors errors;
    private final CountDownLatch stop;

    @Mixin
    private LogOptions log;

    /**
     * @param errors the errors found so far
     * @param stop ends the command when it is counted down
     */
    protected ServiceCommand(ValidationErrors errors, CountDownLatch stop) {
        this.errors = errors;
        this.stop = stop;
    }

    /**
     * Checks all options of the command.
     *
     * @param names gets the names that the options give to members
     * @return makes the service according to the options, or throws a CannotRunException
     * @throws ValidationException if there is any error
     */
    protected abstract Supplier<Service> check(ValidationErrors found, LogNames names);

    @Override
    public final Integer call() throws InterruptedException {
        Logs logs = log.check(errors);
        LogNames names = new LogNames();
        Supplier<Service> checked = check(errors, names);
        logs.apply(names);
        Service service = checked.get();
        Shutdown.allow(service.grace());
        try (service) {
            service.start();
            Systemd.notifyReady();
            stop.await();
            drain(service);
        }
        return 0;
    }

    /** A node that got the signal too needs its messages carried while it transfers its leadership. */
    private static void drain(Service service) throws InterruptedException {
        LOG.info(
                "shutting down when the node has detached, in {} ms at the latest; a second signal exits at once",
                service.grace().toMillis());
        long deadline = System.nanoTime() + service.grace().toNanos();
        service.drain();
        while (service.isAttached() && System.nanoTime() - deadline < 0) {
            Thread.sleep(POLL_MILLIS);
        }
    }
}
