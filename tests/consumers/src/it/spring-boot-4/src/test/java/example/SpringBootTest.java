package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** For Spring Boot 3 too. The application's own server is Tomcat, which brings another copy of the servlet API. */
class SpringBootTest {
    @SpringBootApplication
    @RestController
    static class Application {
        @GetMapping("/exchange")
        String exchange() throws InterruptedException {
            TwoMembers.exchangeMessages();
            return "exchanged";
        }
    }

    @Test
    void shouldExchangeMessagesInsideAWebApplication() {
        try (ConfigurableApplicationContext context =
                SpringApplication.run(Application.class, "--server.address=127.0.0.1", "--server.port=0")) {
            String url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/exchange";

            assertEquals("exchanged", RestClient.create().get().uri(url).retrieve().body(String.class));
        }
    }
}
