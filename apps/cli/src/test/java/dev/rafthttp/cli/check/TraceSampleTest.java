package dev.rafthttp.cli.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.testkit.Samples;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TraceSampleTest {
    /** The sample contains every kind of record. */
    @Test
    void shouldReadEveryFieldWhenTraceHasVersion1() throws IOException {
        Path sample = Samples.path("9380d353b/trace.jsonl");
        List<TraceRecord> records = new ArrayList<>();
        List<String> gaps = new ArrayList<>();

        try (InputStream trace = Files.newInputStream(sample)) {
            TraceReader.read(trace, records::add, gaps::add);
        }

        assertThat(gaps).isEmpty();
        assertThat(records)
                .map(record -> JsonParser.parseString(record.toJson()))
                .isEqualTo(Files.readAllLines(sample).stream()
                        .map(JsonParser::parseString)
                        .toList());
    }
}
