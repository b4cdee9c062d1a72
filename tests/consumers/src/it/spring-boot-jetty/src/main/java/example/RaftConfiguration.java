package example;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.util.List;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.jetty.ConfigurableJettyWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The recipe in docs/guides/library.md. */
@Configuration
class RaftConfiguration {
    /** Spring closes this bean after the web server has stopped. */
    @Bean
    JettyRaftTransport transport(RaftNode raft, @Value("${raft.url}") URI url) {
        return JettyRaftTransport.builder(new MemberId(1), new ClusterId(0xcafe))
                .advertisedUrls(List.of(url))
                .callbackExecutor(raft.thread())
                .build(raft);
    }

    @Bean
    WebServerFactoryCustomizer<ConfigurableJettyWebServerFactory> mountTransport(JettyRaftTransport transport) {
        return factory -> factory.addServerCustomizers(
                server -> transport.mountOn(server.getDescendant(ServletContextHandler.class)));
    }

    @Bean
    ApplicationRunner startTransport(JettyRaftTransport transport) {
        return arguments -> transport.start();
    }
}
