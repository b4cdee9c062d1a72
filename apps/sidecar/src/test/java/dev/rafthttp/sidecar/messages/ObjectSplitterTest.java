package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ObjectSplitterTest implements ObjectSplitter.Handler {
    private final Quota budget = new Quota(MemoryBudget.unlimited(), "posts", 3 << 20);
    private static final int MAX_BYTES = 40;

    private final List<String> objects = new ArrayList<>();

    private final List<String> rejections = new ArrayList<>();

    @Override
    public void object(ByteBuffer utf8, long start, CharSequence outline) {
        objects.add(start + " " + StandardCharsets.UTF_8.decode(utf8));
    }

    @Override
    public void rejected(CharSequence outline, RaftTransportException cause) {
        rejections.add(outline + " " + cause.getMessage());
    }

    private ObjectSplitter splitter() {
        objects.clear();
        return new ObjectSplitter(MAX_BYTES, new PostMemory(budget), this);
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void shouldSplitObjectsRegardlessOfChunkBoundaries() {
        String body = "{\"a\":\"}\\\"{é\"}\n{\"b\":{\"c\":[{}]}} {}\r\n\t{\"d\\\\\":1}";
        byte[] all = body.getBytes(StandardCharsets.UTF_8);
        for (int cut = 0; cut <= all.length; cut++) {
            ObjectSplitter splitter = splitter();

            splitter.split(ByteBuffer.wrap(all, 0, cut));
            splitter.split(ByteBuffer.wrap(all, cut, all.length - cut));

            assertThat(objects)
                    .as("cut at %d", cut)
                    .containsExactly("0 {\"a\":\"}\\\"{é\"}", "15 {\"b\":{\"c\":[{}]}}", "32 {}", "37 {\"d\\\\\":1}");
            assertThat(splitter.isBetweenObjects()).isTrue();
            assertThat(splitter.offset()).isEqualTo(all.length);
        }
    }

    @Test
    void shouldReportOffsetOfUnexpectedCharacter() {
        ObjectSplitter splitter = splitter();

        assertThatThrownBy(() -> splitter.split(bytes("{} {}, {}")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("','")
                .hasMessageContaining("offset 5");
        assertThat(objects).containsExactly("0 {}", "3 {}");
    }

    @Test
    void shouldSkipOversizedObjectAndReportTopLevelFields() {
        splitter().split(bytes("{}{\"a\":[\"" + "x".repeat(MAX_BYTES) + "\"],\"to\":7}{}"));

        assertThat(objects).containsExactly("0 {}", "59 {}");
        assertThat(rejections)
                .singleElement()
                .asString()
                .contains("\"to\":7", "offset 2", "limit of 40 bytes")
                .doesNotContain("xx");
    }

    @Test
    void shouldDetectTruncatedObject() {
        ObjectSplitter splitter = splitter();

        splitter.split(bytes(" {\"a\":\"}\""));

        assertThat(splitter.isBetweenObjects()).isFalse();
        assertThat(splitter.objectStart()).isEqualTo(1);
    }

    @Test
    void shouldRejectSmallObjectWithTooManyValues() {
        ByteBuffer entries = StandardCharsets.UTF_8.encode("{\"entries\":[" + "{},".repeat(10_000) + "{}]}");

        large().split(entries);

        assertThat(rejections).singleElement().asString().contains("too many values", "7405568 bytes");
    }

    @Test
    void shouldRejectObjectWhenAnotherRequestHasExhaustedQuota() {
        ByteBuffer unfinished = StandardCharsets.UTF_8.encode("{\"context\":\"" + "A".repeat(400_000));
        ObjectSplitter first = large();
        first.split(unfinished.duplicate());

        ObjectSplitter second = large();
        second.split(unfinished);
        second.split(StandardCharsets.UTF_8.encode("\"}"));
        assertThat(rejections).singleElement().asString().contains("memory limit exceeded");

        first.split(StandardCharsets.UTF_8.encode("\"}"));
        assertThat(budget.usedBytes()).isZero();
    }

    private ObjectSplitter large() {
        return new ObjectSplitter(1 << 20, new PostMemory(budget), this);
    }
}
