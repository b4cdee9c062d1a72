package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Runs the library alongside Tomcat, which bundles its own servlet API. The Spring Boot 3 project also runs this test.
 */
class SpringBootTest {
    @SpringBootApplication
    @RestController
    static class Application {
        @GetMapping("/exchange")
        String exchange() throws InterruptedException, IOException {
            TwoMembers.exchangeMessages();
            OneDashboard.showMessage();
            return "exchanged";
        }
    }

    @Test
    void shouldExchangeMessagesInWebApplication() throws IOException {
        try (ConfigurableApplicationContext context =
                SpringApplication.run(Application.class, "--server.address=127.0.0.1", "--server.port=0")) {
            String url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/exchange";

            // Do not use Spring's HTTP client, because its timeout is too short for a busy machine.
            try (InputStream response = URI.create(url).toURL().openStream()) {
                assertEquals("exchanged", new String(response.readAllBytes(), UTF_8));
            }
        }
    }
}
