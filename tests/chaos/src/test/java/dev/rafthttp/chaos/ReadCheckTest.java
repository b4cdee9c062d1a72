package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.rafthttp.chaos.FakeNodes.Reply;
import dev.rafthttp.testkit.WriteLoad;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadCheckTest {
    private static final String KEY = "k-read-0";

    @AutoClose
    private final FakeNodes nodes = new FakeNodes();

    private final ReadCheck check = new ReadCheck("k");
    private final WriteLoad.Client writer = check.writer(nodes.members.get(0));

    private void read(int member) throws InterruptedException {
        check.tryToReadLatest(nodes.members.get(member));
    }

    private String finding() {
        return check.firstFinding().orElseThrow().toString();
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            value = {"200, 1, stale read, '1'", "404, none, stale read, no value", "200, 3, nobody wrote, '3'"})
    void shouldFindReadThatMissesAcknowledgedWrite(int status, String body, String summary, String returned)
            throws Exception {
        writer.write(0);
        writer.write(1);
        read(1);
        assertThat(check.firstFinding()).isEmpty();

        nodes.override = (member, request) -> new Reply(status, body);
        read(1);

        assertThat(finding()).contains(summary, "member b returned " + returned + " for GET /kv/" + KEY);
        assertThat(check.checked()).isEqualTo(2);
    }

    @Test
    void shouldAllowEitherValueOfAbandonedWriteUntilOneReadHasSeenIt() throws Exception {
        writer.write(0);
        nodes.override = (member, request) -> request.startsWith("PUT") ? new Reply(503, "outcome unknown") : null;
        assertThatIOException().isThrownBy(() -> writer.write(1));

        read(1);
        nodes.keys.put(KEY, "2");
        read(1);
        assertThat(check.firstFinding()).isEmpty();

        nodes.keys.put(KEY, "1");
        read(2);
        assertThat(finding()).containsSubsequence("stale read", "member b returned '2'", "member c returned '1'");
    }

    @Test
    void shouldNeverWriteKeyAgainAfterAbandonedWrite() throws Exception {
        nodes.override = (member, request) -> new Reply(503, "outcome unknown");
        assertThatIOException().isThrownBy(() -> writer.write(0));
        nodes.override = (member, request) -> null;

        writer.write(1);

        assertThat(nodes.keys).containsOnlyKeys("k-read-1");
    }

    @Test
    void shouldNotBlameReadForWriteThatCompletesMeanwhile() throws Exception {
        writer.write(0);
        nodes.override = (member, request) -> {
            if (request.startsWith("PUT")) {
                return null;
            }
            assertThatCode(() -> writer.write(1)).doesNotThrowAnyException();
            return new Reply(200, "1");
        };

        read(1);

        assertThat(nodes.keys).containsEntry(KEY, "2");
        assertThat(check.checked()).isOne();
        assertThat(check.firstFinding()).isEmpty();
    }

    @Test
    void shouldNotCountFailedRead() throws Exception {
        writer.write(0);
        nodes.override = (member, request) -> new Reply(503, "no leader");

        read(1);

        assertThat(check.checked()).isZero();
        assertThat(check.firstFinding()).isEmpty();
    }

    @Test
    void shouldBlameMemberThatRespondedAfterRedirect() throws Exception {
        writer.write(0);
        nodes.override = (member, request) ->
                member.equals("b") ? new Reply(307, nodes.urls.get("c") + "/kv/" + KEY) : new Reply(200, "");

        read(1);

        assertThat(finding())
                .containsSubsequence(
                        "member a acknowledged PUT", "member c (after a redirect from b) returned no value");
    }
}
