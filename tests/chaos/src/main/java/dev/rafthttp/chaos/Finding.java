package dev.rafthttp.chaos;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Something that a store did wrong, and the operations that prove it. */
record Finding(String summary, List<Operation> operations) {
    /** Returns a copy that also shows other operations, such as the fault. */
    Finding with(List<Operation> others) {
        return new Finding(
                summary, Stream.concat(operations.stream(), others.stream()).toList());
    }

    @Override
    public String toString() {
        return summary
                + operations.stream()
                        .sorted(Comparator.comparing(Operation::start))
                        .map(operation -> "\n  " + operation)
                        .collect(Collectors.joining());
    }
}
