package example;

import org.junit.jupiter.api.Test;

class PlainTest {
    @Test
    void shouldExchangeMessages() throws Exception {
        TwoMembers.exchangeMessages();
    }
}
