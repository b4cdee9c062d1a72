package dev.rafthttp.cli.options;

import dev.rafthttp.MemberId;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.config.Terminal;
import dev.rafthttp.admin.config.Version;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.http.CannotListenException;
import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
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
     * The result of a dry run.
     *
     * @param ids a line for each ID that results from the options
     * @param tls the state of the TLS files, as in the status of the started service
     * @param untested what this kind of service could not test
     */
    public record Findings(List<String> ids, List<TlsStatus> tls, String untested) {}

    /** Throws and logs what a start would without a peer, but binds, locks and changes nothing. */
    protected abstract Findings check(ListenAddresses listeners);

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
            report(check(listeners), listeners);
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
     * Fails if the status would list a critical problem. The others are warnings, because peers with other settings may
     * accept the certificate.
     */
    private void report(Findings findings, ListenAddresses listeners) {
        Diagnosis diagnosis = new Diagnosis(MemberId::toString);
        diagnosis.tls(findings.tls());
        List<Problem> problems = diagnosis.problems();
        if (problems.stream().anyMatch(Problem::isCritical)) {
            throw new OptionException(problems.stream().map(Problem::message).collect(Collectors.joining(". ")));
        }
        problems.forEach(problem -> out.println("Warning: " + Terminal.oneLine(problem.message())));
        findings.ids().forEach(line -> out.println(Terminal.oneLine(line)));
        out.println("The configuration is valid for " + Version.current()
                + (problems.isEmpty() ? "" : ", but read the lines above") + ". Not tested:");
        out.println("- whether these addresses can be bound: " + listeners.urls());
        out.println("- whether the directories can be locked and synced, and have enough space");
        out.println("- whether the other members are reachable, and accept this member");
        out.println("- " + findings.untested());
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
