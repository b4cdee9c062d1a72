package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.config.WrongOptionsException;
import dev.rafthttp.admin.config.Mistakes;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.CannotRunException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Mixin;

/** A command that runs until it is told to stop. */
public abstract class ServiceCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceCommand.class);

    private final Mistakes mistakes;
    private final CountDownLatch stop;

    @Mixin
    private LogOptions log;

    /**
     * @param mistakes the mistakes found so far
     * @param stop ends the command when it is counted down
     */
    protected ServiceCommand(Mistakes mistakes, CountDownLatch stop) {
        this.mistakes = mistakes;
        this.stop = stop;
    }

    /**
     * Checks all options of the command.
     *
     * @param names gets the names that the options give to members
     * @return makes the service according to the options, or throws a CannotRunException
     * @throws WrongOptionsException if there is any mistake
     */
    protected abstract Supplier<Service> check(Mistakes found, LogNames names);

    @Override
    public final Integer call() throws InterruptedException {
        Logs logs = log.check(mistakes);
        LogNames names = new LogNames();
        Supplier<Service> checked = check(mistakes, names);
        logs.apply(names);
        Service service = checked.get();
        try (service) {
            service.start();
            stop.await();
            LOG.info("told to stop; requests and messages in progress may take {} to finish", service.grace());
        }
        return service.exitStatus();
    }
}
