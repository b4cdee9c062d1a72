package dev.rafthttp.internal.client;

import org.eclipse.jetty.client.ProcessingProtocolHandler;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.transport.HttpRequest;
import org.eclipse.jetty.http.HttpStatus;

/**
 * Passes over any number of 1xx responses, as RFC 9110, section 15.2 requires. Jetty's own handler takes the second
 * {@code 100 Continue}, which proxies written in Go send, for the final response, and keeps back a final response that comes without one.
 */
final class InterimResponses extends ProcessingProtocolHandler {

    @Override
    public boolean accept(Request request, Response response) {
        return HttpStatus.isInterim(response.getStatus());
    }

    /** Lets a request with {@code Expect: 100-continue} send its body. */
    static void proceed(Request request) {
        ((HttpRequest) request).getConversation().getExchanges().getLast().proceed(null, null);
    }
}
