package sidecar

import (
	"context"
	"net"
	"net/http/httptrace"
	"sync/atomic"
)

// A conn is a net.Conn that invokes a callback when it is closed. The callback is needed because net/http does not
// abort a request that is blocked reading its request body, even if the connection is lost.
type conn struct {
	net.Conn
	isClosed atomic.Bool
	onClose  atomic.Pointer[func()]
}

func (c *conn) Close() error {
	c.isClosed.Store(true)
	if onClose := c.onClose.Load(); onClose != nil {
		(*onClose)()
	}
	return c.Conn.Close()
}

// withCloseHook returns a context for one request. onClose is called, possibly more than once, when the request's
// connection is closed or ctx is done.
func withCloseHook(ctx context.Context, onClose func()) context.Context {
	context.AfterFunc(ctx, onClose)
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) {
		netConn := info.Conn
		if tls, isTLS := netConn.(interface{ NetConn() net.Conn }); isTLS {
			netConn = tls.NetConn()
		}
		wrapped := netConn.(*conn)
		wrapped.onClose.Store(&onClose)
		if wrapped.isClosed.Load() {
			onClose()
		}
	}})
}
