package dev.rafthttp.examples.library;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

/** Runs the program of the README and the library tutorial. */
class SendMsgAppTest {

    @Test
    void shouldPrintEntryAndResponse() throws InterruptedException {
        PrintStream stdout = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            SendMsgApp.main(new String[0]);
        } finally {
            System.setOut(stdout);
        }
        assertThat(printed.toString(UTF_8))
                .containsSubsequence(
                        "member 2 received MsgApp with entry 1: hello", "member 1 received MsgAppResp for entry 1");
    }
}
