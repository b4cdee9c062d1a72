package dev.rafthttp.system.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.system.Loopback;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the program that docs/guides/microraft.md prints, and types what the guides tell their reader to. */
@Tag("docs")
class MicroRaftGuideIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Matches the line with which the program reports the result of a command. */
    private static final Pattern RESULT =
            Pattern.compile("(?m)^(?:done$|\\S*NotLeaderException|io\\.microraft\\.\\S+)");

    private final Map<Integer, ChildProcess> members = new TreeMap<>();

    @TempDir
    private Path directory;

    private Loopback loopback;

    @BeforeEach
    void saveProgram() throws IOException {
        String guide = Files.readString(Checkout.resolve("docs/guides/microraft.md"));
        Matcher program = Pattern.compile("(?s)```java\\n(.*?)```").matcher(guide);
        assertThat(program.find()).isTrue();
        Files.writeString(directory.resolve("Words.java"), program.group(1));
        loopback = new Loopback();
    }

    @AfterEach
    void stopMembers() {
        members.values().forEach(ChildProcess::close);
        loopback.close();
    }

    @Test
    void shouldKeepWordsWhenMembersRestartAndOneIsReplaced() throws IOException {
        start(true, 1, 2, 3);
        typeAtLeader("hello");
        for (ChildProcess member : members.values()) {
            assertThat(type(member, "again")).isEqualTo("done");
        }
        awaitOutput("words: hello again again again");
        assertThat(get("http://127.0.0.1:8081/")).contains("<html");
        assertThat(get("http://127.0.0.1:8081/v1/status")).contains("\"leader\"");

        stop(1, 2, 3);
        start(false, 1, 2, 3);
        awaitOutput("words: hello");

        stop(3);
        typeAtLeader("REMOVE_MEMBER 3");
        start(true, 4);
        typeAtLeader("ADD_LEARNER 4");
        awaitOutput("words: hello");
        typeAtLeader("ADD_OR_PROMOTE_TO_FOLLOWER 4");

        // The remaining two are a majority only if member 4 votes.
        stop(1);
        typeAtLeader("world");
        awaitOutput("world");
    }

    @Test
    void shouldCompileEveryListing() throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("-proc:none", "-cp", System.getProperty("java.class.path"), "-d", directory.toString()));
        Matcher listing = Pattern.compile("(?s)```java\\n(.*?class (\\w+).*?)```")
                .matcher(Files.readString(Checkout.resolve("docs/guides/microraft.md")));
        while (listing.find()) {
            arguments.add(Files.writeString(directory.resolve(listing.group(2) + ".java"), listing.group(1))
                    .toString());
        }

        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        assertThat(directory.resolve("Shards.class")).exists();
    }

    private void start(boolean isNew, int... ids) throws IOException {
        for (int id : ids) {
            List<String> words =
                    new ArrayList<>(Jvm.source(directory.resolve("Words.java")).words());
            words.add(Integer.toString(id));
            if (isNew) {
                words.add("new");
            }
            Path log = Files.createTempFile(directory, "member-" + id, ".log");
            members.put(id, Command.of(loopback.command(words)).in(directory).start(log));
        }
    }

    /** Ends the members' input, like Ctrl-D. */
    private void stop(int... ids) throws IOException {
        for (int id : ids) {
            try (ChildProcess member = members.remove(id)) {
                member.process().getOutputStream().close();
                assertThat(member.awaitExit(TIMEOUT)).as(member::output).isZero();
            }
        }
    }

    private void typeAtLeader(String command) {
        await(command).atMost(TIMEOUT).pollInterval(Duration.ofMillis(300)).until(() -> {
            for (ChildProcess member : members.values()) {
                if (type(member, command).equals("done")) {
                    return true;
                }
            }
            return false;
        });
    }

    private static String type(ChildProcess member, String command) throws IOException {
        int earlier = results(member).size();
        OutputStream input = member.process().getOutputStream();
        input.write((command + "\n").getBytes(UTF_8));
        input.flush();
        await(command).atMost(TIMEOUT).until(() -> results(member).size() > earlier || !member.isAlive());
        assertThat(member.isAlive()).as(member::output).isTrue();
        return results(member).get(earlier);
    }

    private static List<String> results(ChildProcess member) {
        return RESULT.matcher(member.output())
                .results()
                .map(each -> each.group())
                .toList();
    }

    private void awaitOutput(String text) {
        for (ChildProcess member : members.values()) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(member.output()).contains(text));
        }
    }

    private String get(String url) {
        return Command.of(loopback.command(List.of("curl", "--silent", "--fail", url)))
                .check();
    }
}
