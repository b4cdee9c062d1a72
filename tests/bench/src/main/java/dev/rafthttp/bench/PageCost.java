package dev.rafthttp.bench;

import dev.rafthttp.bench.link.SidecarLink;
import dev.rafthttp.bench.load.PageReaders;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures how much CPU time a sidecar takes for its page while that is open. Many readers ask for what the page asks for,
 * and pause, in turn. One reader would take less than the sidecar's own timers vary, so the time is divided by their
 * number. No messages flow, because their rate varies by much more than a page costs.
 */
@Command(name = "page", description = "CPU time that a sidecar takes for an open page", mixinStandardHelpOptions = true)
final class PageCost implements Callable<Integer> {
    /** A sidecar has room for so many readers of events. */
    private static final int MOST_PAGES = 32;

    @Spec
    private CommandSpec spec;

    @Option(names = "--pages", description = "how many are open, 1 to 32 (default ${DEFAULT-VALUE})")
    private int pages = 20;

    @Option(names = "--seconds", description = "of each half of a run (default ${DEFAULT-VALUE})")
    private int seconds = 5;

    @Option(names = "--warm-up", description = "seconds before the first run (default ${DEFAULT-VALUE})")
    private int warmUpSeconds = 30;

    @Mixin
    private Runs runs = new Runs(5);

    @Override
    public Integer call() throws InterruptedException {
        Arguments.within(spec.commandLine(), "--pages", pages, 1, MOST_PAGES);
        Arguments.atLeast(spec.commandLine(), "--seconds", seconds, 1);
        Arguments.atLeast(spec.commandLine(), "--warm-up", warmUpSeconds, 0);
        runs.check(spec.commandLine());
        try (SidecarLink link = SidecarLink.pair(message -> {});
                PageReaders readers = new PageReaders(link.apiUrl(), pages)) {
            readers.setOpen(true);
            TimeUnit.SECONDS.sleep(warmUpSeconds);
            print(measure(link.gateProcess(), readers));
        }
        return 0;
    }

    private List<Double> measure(ProcessHandle sidecar, PageReaders readers) throws InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        List<Double> all = new ArrayList<>();
        while (runs.next(out)) {
            double without = cpuMillisPerSecond(sidecar, readers, false);
            double with = cpuMillisPerSecond(sidecar, readers, true);
            double ofOne = (with - without) / pages;
            all.add(ofOne);
            out.println(Lines.format(
                    "sidecar with %d open pages  cpu %.1f ms/s, without %.1f ms/s, for one page %.2f ms/s",
                    pages, with, without, ofOne));
            out.flush();
        }
        return all;
    }

    private double cpuMillisPerSecond(ProcessHandle sidecar, PageReaders readers, boolean isOpen)
            throws InterruptedException {
        readers.setOpen(isOpen);
        long before = ProcessCpu.nanos(sidecar);
        long start = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        return 1e3 * (ProcessCpu.nanos(sidecar) - before) / (System.nanoTime() - start);
    }

    private void print(List<Double> ofOne) {
        if (!ofOne.isEmpty()) {
            PrintWriter out = spec.commandLine().getOut();
            out.println("CPU ms per second for an open page, median and middle half of " + ofOne.size() + " runs: "
                    + Lines.middle(ofOne, each -> each));
            out.flush();
        }
    }
}
