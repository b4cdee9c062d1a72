package dev.rafthttp.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.conformance.cases.Case;
import dev.rafthttp.conformance.cases.Cases;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConformanceCommandIT {
    @TempDir
    private Path folder;

    @Test
    void shouldGiveEachCaseAnIdOfItsOwn() {
        assertThat(Cases.all()).extracting(Case::id).doesNotHaveDuplicates();
    }

    @Test
    void shouldSayWhatFailedAndGoOnWhenACaseEndsTheImplementation() throws IOException {
        Path file = folder.resolve("report.json");

        SuiteRun command = SuiteRun.run(
                List.of("--name=bad", "--report=" + file, "--case=self.", "--case=post.other-cluster"),
                Jvm.main(List.of(), BadMember.class, List.of("{port}")).words());

        assertThat(command.status()).as(command.output()).isEqualTo(1);
        assertThat(command.output())
                .contains("FAILED   self.version", "ENDED    self.members", "the process ended: asked for members")
                .contains(
                        "FAILED   post.other-cluster",
                        "expected: 412 `cluster ID mismatch`",
                        "section: 7. Checks and refusals");
        assertThat(Report.read(file).results()).extracting(Result::outcome).contains(Outcome.FAILED, Outcome.ENDED);
    }

    @Test
    void shouldSayWhatTheImplementationSaidWhenItDoesNotStart() {
        SuiteRun command = SuiteRun.run(
                List.of(),
                Jvm.main(List.of(), BadMember.class, List.of("no-port")).words());

        assertThat(command.status()).isEqualTo(1);
        assertThat(command.output()).contains("did not start", "NumberFormatException");
    }

    @Test
    void shouldRefuseWrongOptions() {
        assertThat(SuiteRun.run(List.of("--dialect=x"), List.of("true")))
                .isEqualTo(new SuiteRun(2, "rafthttp-conformance: --dialect is x, expected etcd or push\n"));
        assertThat(SuiteRun.run(List.of("--case=x"), List.of("true")).status()).isEqualTo(2);
        assertThat(SuiteRun.run(List.of(), List.of()).status()).isEqualTo(2);
        assertThat(SuiteRun.run(List.of(), List.of("true", "{nobody}")).status())
                .isEqualTo(2);
    }

    @Test
    void shouldListAllCases() {
        SuiteRun command = SuiteRun.run(List.of("--list"), List.of());

        assertThat(command.status()).isZero();
        assertThat(command.output().lines().filter(line -> !line.isBlank() && !line.startsWith(" ")))
                .hasSize(Cases.all().size());
    }
}
