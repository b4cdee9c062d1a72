package dev.rafthttp.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.conformance.cases.Case;
import dev.rafthttp.conformance.cases.Cases;
import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.testkit.Jvm;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that the suite detects a nonconforming implementation. */
class SuiteIT {
    @TempDir
    private Path directory;

    private Stream<DynamicTest> start(String port, String cases) throws Exception {
        List<String> command =
                Jvm.main(List.of(), BadMember.class, List.of(port)).words();
        return Suite.start(command, Dialect.ETCD, cases, 1, directory);
    }

    @Test
    void shouldHaveUniqueCaseIds() {
        assertThat(Cases.all()).extracting(Case::id).doesNotHaveDuplicates();
    }

    @Test
    void shouldRestartImplementationAfterCrash() throws Exception {
        try (Stream<DynamicTest> suite = start("{port}", "self.members|post.other-cluster")) {
            Map<String, Executable> cases =
                    suite.collect(Collectors.toMap(DynamicTest::getDisplayName, DynamicTest::getExecutable));

            assertThatThrownBy(cases.get("self.members")::execute)
                    .hasMessageStartingWith("process exited: asked for members");
            assertThatThrownBy(cases.get("post.other-cluster")::execute)
                    .hasMessageStartingWith("200")
                    .hasMessageContainingAll("expected: 412 `cluster ID mismatch`", "section 7.");
        }
    }

    @Test
    void shouldReportProcessOutputWhenStartupFails() {
        assertThatThrownBy(() -> start("no-port", ""))
                .hasMessageContainingAll("did not start", "NumberFormatException");
    }

    @Test
    void shouldRejectUnknownTestCaseOrPlaceholder() {
        assertThatThrownBy(() -> start("{port}", "x")).hasMessage("no test case matches 'x'");
        assertThatThrownBy(() -> start("{nobody}", "")).hasMessageContaining("unknown placeholder {nobody}");
    }
}
