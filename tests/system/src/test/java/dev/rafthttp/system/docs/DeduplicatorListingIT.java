package dev.rafthttp.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@code Deduplicator} that docs/guides/microraft.md prints, in a service that has one seat. */
class DeduplicatorListingIT {
    private static final String SERVICE = """
            import dev.rafthttp.ClusterId;
            import dev.rafthttp.microraft.*;
            import java.time.Duration;
            import java.util.List;
            import java.util.function.Consumer;

            public class Seat implements io.microraft.statemachine.StateMachine {
                static class Taken extends RuntimeException {}

                final Deduplicator requests = new Deduplicator();
                String holder = "";
                int changes;

                public Object runOperation(long index, Object operation) {
                    String[] words = ((String) operation).split(" ");
                    return words.length == 1 ? "" : requests.once(words[0], Long.parseLong(words[1]), () -> {
                        if (words[2].equals("reserve") && !holder.isEmpty()) {
                            throw new Taken();
                        }
                        holder = words[2].equals("reserve") ? words[0] : "";
                        return "change " + ++changes;
                    });
                }

                public Object getNewTermOperation() { return ""; }
                public void takeSnapshot(long index, Consumer<Object> chunks) {}
                public void installSnapshot(long index, List<Object> chunks) {}

                public static void main(String[] requests) {
                    MemberEndpoint local = MemberEndpoint.of(1, "%s");
                    try (MicroRaftMember member = MicroRaftMember.builder(new ClusterId(1), local, List.of(local))
                            .rejections(Taken.class)
                            .build(new Seat(), OperationCodec.strings(), ReplicaStorage.inMemory())) {
                        member.start();
                        for (String request : List.of("ann 1 reserve", "ann 1 reserve", "bob 1 reserve",
                                "ann 2 release", "bob 1 reserve", "ann 1 reserve", "bob 2 reserve")) {
                            System.out.println("outcome: " + member.replicate(request, Duration.ofMinutes(1))
                                    .handle((done, e) -> e == null ? done.getResult() : e.getClass().getSimpleName())
                                    .join());
                        }
                    }
                }
            }
            """;

    @Test
    void shouldRepeatResultsAndRejectionsAndRefuseOldNumber(@TempDir Path directory) throws IOException {
        Matcher listing = Pattern.compile("(?s)```java\\n(class Deduplicator .*?)```")
                .matcher(Files.readString(Checkout.resolve("docs/guides/microraft.md")));
        assertThat(listing.find()).isTrue();
        Path program = Files.writeString(
                directory.resolve("Seat.java"),
                SERVICE.replace("%s", FreeUrls.next().toString()) + listing.group(1));

        assertThat(Jvm.source(program).check().lines().filter(line -> line.startsWith("outcome: ")))
                .map(line -> line.substring("outcome: ".length()))
                .containsExactly(
                        "change 1", "change 1", "Taken", "change 2", "Taken", "IllegalStateException", "change 3");
    }
}
