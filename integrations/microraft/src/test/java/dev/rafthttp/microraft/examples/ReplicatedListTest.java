package dev.rafthttp.microraft.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

/** Runs the MicroRaft example program. */
class ReplicatedListTest {

    @Test
    void shouldReplicateListToAddedMember() throws InterruptedException {
        PrintStream stdout = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            ReplicatedList.main(new String[0]);
        } finally {
            System.setOut(stdout);
        }
        assertThat(printed.toString(UTF_8)).contains("member 4 has [hello, world]");
    }
}
