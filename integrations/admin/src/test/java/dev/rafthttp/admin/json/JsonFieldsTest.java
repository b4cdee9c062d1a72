package dev.rafthttp.admin.json;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import dev.rafthttp.admin.config.HttpUrl;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonFieldsTest {
    @ParameterizedTest
    @ValueSource(strings = {"['http://user:secret@a:1']", "'http://user:secret@a:1'", "['http://user:secret@a:1', 1]"})
    void shouldRedactPasswordWhenUrlIsInvalid(String urls) {
        JsonFields fields =
                new JsonFields(JsonParser.parseString("{urls: " + urls + "}").getAsJsonObject());

        fields.oneOrList("urls", HttpUrl.EXPECTED, text -> HttpUrl.parse(text, "http"));

        assertThatThrownBy(fields::validate)
                .hasMessageContaining("http://xxxxx@a:1")
                .hasMessageNotContaining("secret");
    }
}
