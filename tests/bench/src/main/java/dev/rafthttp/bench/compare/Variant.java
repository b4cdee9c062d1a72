package dev.rafthttp.bench.compare;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A variant of rafthttp with one setting changed, used to measure the cost of that feature. */
public enum Variant {
    EXECUTOR("executor", "--callback-executor"),
    NO_CHECKSUMS("no-checksums", "--peer-checksums=off"),
    NO_COMPRESSION("no-compression", "--peer-compression=off");

    private final String label;
    private final String option;

    Variant(String label, String option) {
        this.label = label;
        this.option = option;
    }

    static Optional<Variant> find(String name) {
        return Stream.of(values()).filter(each -> each.label.equals(name)).findFirst();
    }

    List<String> options() {
        return List.of(option);
    }

    /** Returns the name used in options and tables. */
    @Override
    public String toString() {
        return label;
    }
}
