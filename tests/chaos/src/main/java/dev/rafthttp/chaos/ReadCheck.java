package dev.rafthttp.chaos;

import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Finds stale reads in a store that promises linearizable ones. Thread-safe.
 *
 * <p>Each key has one writer, whose values increase. A read is stale if it returns less than a write or a read that had
 * completed before it began. That needs neither a search nor a clock. An abandoned write may take effect late, which
 * would legally undo a later one, so its key is never written again. It is still read.
 */
final class ReadCheck {
    private final String prefix;
    private final AtomicInteger keys = new AtomicInteger();
    private final AtomicLong checked = new AtomicLong();
    private final Queue<Finding> findings = new ConcurrentLinkedQueue<>();

    /** The keys of the writes that began last and were acknowledged last. */
    private volatile @Nullable Register writing;

    private volatile @Nullable Register written;
    private final AtomicLong acknowledged = new AtomicLong();

    /** A value, and the operation that proves that the key had it. */
    private record Known(long value, Operation proof) {}

    private static final class Register {
        final String key;

        /** The highest value that its writer has sent. A missing key counts as 0. */
        final AtomicLong issued = new AtomicLong();

        /** The highest value of any completed operation. */
        final AtomicReference<@Nullable Known> newest = new AtomicReference<>();

        Register(String key) {
            this.key = key;
        }

        void completed(Known next) {
            newest.updateAndGet(known -> known == null || next.value > known.value ? next : known);
        }
    }

    /** @param prefix makes the keys unique */
    ReadCheck(String prefix) {
        this.prefix = prefix;
    }

    /** Returns a writer and a reader for each member. */
    List<WriteLoad.Client> clients(List<Member> members) {
        List<WriteLoad.Client> clients = new ArrayList<>();
        for (Member member : members) {
            clients.add(writer(member));
            clients.add(reader(member));
        }
        return clients;
    }

    WriteLoad.Client writer(Member through) {
        AtomicReference<Register> own = new AtomicReference<>(newRegister());
        return number -> {
            Register register = own.get();
            long value = register.issued.incrementAndGet();
            writing = register;
            try {
                register.completed(new Known(value, Operation.write(through, register.key, Long.toString(value))));
            } catch (IOException abandoned) {
                own.set(newRegister());
                throw abandoned;
            }
            written = register;
            acknowledged.incrementAndGet();
        };
    }

    private Register newRegister() {
        return new Register(prefix + "-read-" + keys.getAndIncrement());
    }

    /** Alternates between the key that a stale member most likely lacks, and one on which members may disagree. */
    WriteLoad.Client reader(Member member) {
        AtomicInteger reads = new AtomicInteger();
        return number -> read(member, reads.getAndIncrement() % 2 == 0 ? written : writing);
    }

    /** Reads the key of the latest acknowledged write from a member. A failed read proves nothing, and is ignored. */
    void tryToReadLatest(Member member) throws InterruptedException {
        try {
            read(member, written);
        } catch (IOException expected) {
            // A correct member that is cut off from the majority cannot respond.
        }
    }

    private void read(Member member, @Nullable Register register) throws IOException, InterruptedException {
        if (register == null) {
            return;
        }
        Known before = register.newest.get();
        Instant start = Instant.now();
        Store.Read read = member.store().get(register.key);
        Operation operation = Operation.read(start, member, register.key, read);
        checked.incrementAndGet();
        long value = read.value()
                .map(text -> text.matches("[1-9]\\d{0,17}") ? Long.parseLong(text) : -1)
                .orElse(0L);
        if (value < 0 || value > register.issued.get()) {
            findings.add(new Finding(
                    "a read of key " + register.key + " returned a value that nobody wrote", List.of(operation)));
        } else if (before != null && value < before.value) {
            findings.add(new Finding("stale read of key " + register.key, List.of(before.proof, operation)));
        } else {
            register.completed(new Known(value, operation));
        }
    }

    long acknowledgedWrites() {
        return acknowledged.get();
    }

    /** Returns the number of reads that succeeded, and so were checked. */
    long checked() {
        return checked.get();
    }

    long wrongReads() {
        return findings.size();
    }

    Optional<Finding> firstFinding() {
        return Optional.ofNullable(findings.peek());
    }
}
