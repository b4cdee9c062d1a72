package dev.rafthttp.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

/** Runs the example program from the library tutorial. */
class FirstProgramIT {

    @Test
    void shouldPrintReceivedHeartbeat() throws InterruptedException {
        PrintStream stdout = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            FirstProgram.main(new String[0]);
        } finally {
            System.setOut(stdout);
        }
        assertThat(printed.toString(UTF_8)).contains("member 2 received MsgHeartbeat");
    }
}
