package dev.rafthttp.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.conformance.cases.Cases;
import dev.rafthttp.conformance.cases.Section;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

class SectionsTest {
    @Test
    void shouldFindTheSectionInTheSpecificationWhenACaseCitesIt() throws IOException {
        List<String> page = Files.readAllLines(Checkout.resolve("docs/reference/protocol.md"));

        assertThat(Cases.all().stream()
                        .map(each -> "## " + each.section().heading())
                        .distinct())
                .isSubsetOf(page);
    }

    @Test
    void shouldLinkTheHeadingWhenResultsCiteASection() {
        assertThat(ResultsDocument.link(Section.ETCD_DIALECT.heading()))
                .isEqualTo("[10](protocol.md#10-etcds-dialect)");
    }
}
