package example;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.eclipse.jetty.util.Jetty;
import org.junit.jupiter.api.Test;

/** Runs with the default dependency management of Spring Boot 3, which forces Jetty 12.0. */
class UnsupportedJettyTest {
    @Test
    void shouldReportUnsupportedJettyVersion() {
        String message = assertThrows(IllegalStateException.class, TwoMembers::exchangeMessages).getMessage();

        System.out.println(message);
        assertTrue(message.contains("found Jetty " + Jetty.VERSION), message);
        assertTrue(message.contains("needs Jetty 12.1"), message);
        assertTrue(message.contains("jetty.version"), message);
    }
}
