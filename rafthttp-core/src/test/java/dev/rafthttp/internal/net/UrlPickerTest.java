package dev.rafthttp.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

class UrlPickerTest {
    private static final URI A = URI.create("http://a:2380");
    private static final URI B = URI.create("http://b:2380");
    private static final URI C = URI.create("http://c:2380");
    private static final URI MOVED = URI.create("http://moved:2380");

    private final UrlPicker picker = new UrlPicker(List.of(A, B, C), false);

    @Test
    void shouldKeepPickingSameUrlUntilFailure() {
        assertThat(picker.pick()).isEqualTo(A);
        assertThat(picker.pick()).isEqualTo(A);
    }

    @Test
    void shouldSkipHttpUrlsWhenHttpsIsRequired() {
        URI first = URI.create("https://a:2380");
        URI second = URI.create("https://b:2380");
        UrlPicker mutual = new UrlPicker(List.of(A, first, B, second), true);

        assertThat(mutual.pick()).isEqualTo(first);
        mutual.dialFailed(first);
        assertThat(mutual.pick()).isEqualTo(second);
        mutual.dialFailed(second);
        assertThat(mutual.pick()).isEqualTo(first);

        mutual.update(List.of(C, second));
        assertThat(mutual.pick()).isEqualTo(second);
        assertThat(mutual.hasAlternative()).isFalse();
        assertThat(mutual.urls()).containsExactly(C, second);
    }

    @Test
    void shouldRotateWhenUrlFails() {
        picker.unreachable(A);
        assertThat(picker.pick()).isEqualTo(B);
        picker.unreachable(B);
        assertThat(picker.pick()).isEqualTo(C);
        picker.unreachable(C);
        assertThat(picker.pick()).isEqualTo(A);
    }

    @Test
    void shouldRotateOnceWhenSameUrlFailsTwice() {
        picker.unreachable(A);
        picker.unreachable(A);

        assertThat(picker.pick()).isEqualTo(B);
    }

    @Test
    void shouldRotatePastDuplicateUrls() {
        UrlPicker repeated = new UrlPicker(List.of(A, A, B), false);

        repeated.unreachable(A);
        repeated.unreachable(A);

        assertThat(repeated.pick()).isEqualTo(B);
    }

    @Test
    void shouldPickFirstUrlAfterUpdate() {
        picker.unreachable(A);

        picker.update(List.of(C, A));

        assertThat(picker.pick()).isEqualTo(C);
        assertThat(picker.urls()).containsExactly(C, A);
    }

    @Test
    void shouldFallBackToAdvertisedUrlAfterRepeatedFailures() {
        miss();
        picker.advertised(List.of(MOVED));
        assertThat(picker.pick()).isEqualTo(A);

        miss();
        assertThat(picker.pick()).isEqualTo(MOVED);

        picker.dialFailed(MOVED);
        assertThat(picker.pick()).isEqualTo(A);
    }

    @Test
    void shouldKeepAdvertisedUrlWhenPostFailsOrUrlsAreReordered() {
        picker.advertised(List.of(MOVED));
        miss();

        picker.unreachable(MOVED);
        assertThat(picker.update(List.of(C, B, A))).isFalse();
        assertThat(picker.pick()).isEqualTo(MOVED);

        assertThat(picker.update(List.of(C, B))).isTrue();
        assertThat(picker.pick()).isEqualTo(C);
    }

    @Test
    void shouldNotBypassProxyUntilPeerAdvertisesNewUrls() {
        picker.reached(A);
        picker.advertised(List.of(URI.create("http://behind-proxy:2380")));
        miss();
        assertThat(picker.pick()).isEqualTo(A);

        picker.advertised(List.of(MOVED));
        miss();
        assertThat(picker.pick()).isEqualTo(MOVED);
    }

    private void miss() {
        for (int i = 0; i < UrlPicker.FALLBACK_FAILURES; i++) {
            picker.missed(A);
        }
    }

    @Test
    void shouldKeepUrlsWhenUpdateIsInvalid() {
        assertThatThrownBy(() -> picker.update(List.of()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("at least one URL is required for a peer");
        assertThatThrownBy(() -> picker.update(List.of(URI.create("ftp://a:21"))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("\"ftp://a:21\"");

        assertThat(picker.urls()).containsExactly(A, B, C);
    }
}
