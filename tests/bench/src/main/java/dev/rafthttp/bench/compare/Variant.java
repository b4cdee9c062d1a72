package dev.rafthttp.bench.compare;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A program with other options, used to measure the cost of a feature. Those named "go" use etcd's transport. */
public enum Variant {
    EXECUTOR("executor", "--callback-executor"),
    EXECUTOR_PROPOSALS("executor-proposals", "--callback-executor", "--proposals"),
    EXECUTOR_GROUPS("executor-groups", "--callback-executor", "--groups=64"),
    GO_EXECUTOR("go-executor", "--raft-goroutine"),
    GO_EXECUTOR_PROPOSALS("go-executor-proposals", "--raft-goroutine", "--proposals"),
    NO_CHECKSUMS("no-checksums", "--peer-checksums=off"),
    NO_COMPRESSION("no-compression", "--peer-compression=off");

    private final String label;
    private final String options;

    Variant(String label, String... options) {
        this.label = label;
        this.options = String.join(" ", options);
    }

    static Optional<Variant> find(String name) {
        return Stream.of(values()).filter(each -> each.label.equals(name)).findFirst();
    }

    List<String> options() {
        return List.of(options.split(" "));
    }

    boolean isGo() {
        return this == GO_EXECUTOR || this == GO_EXECUTOR_PROPOSALS;
    }

    boolean takesPartIn(Scenario scenario) {
        boolean isSmall = scenario == Scenario.THROUGHPUT_128;
        boolean isLarge = scenario == Scenario.THROUGHPUT_1M;
        return switch (this) {
            case EXECUTOR, GO_EXECUTOR ->
                isSmall || isLarge || scenario == Scenario.PACED || scenario == Scenario.MIXED;
            case EXECUTOR_PROPOSALS, EXECUTOR_GROUPS, GO_EXECUTOR_PROPOSALS -> isSmall;
            case NO_CHECKSUMS -> isSmall || isLarge;
            case NO_COMPRESSION -> scenario.isCompressed();
        };
    }

    /** Returns the name used in options and tables. */
    @Override
    public String toString() {
        return label;
    }
}
