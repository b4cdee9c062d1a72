package sidecar

import (
	"context"
	"net"
	"net/http/httptrace"
	"sync/atomic"
)

// A conn invokes a callback when it is closed. net/http detects a lost connection immediately, but does not abort the
// request while the request body is blocked in Read.
type conn struct {
	net.Conn
	isClosed atomic.Bool
	ended    atomic.Pointer[func()]
}

func (c *conn) Close() error {
	c.isClosed.Store(true)
	if ended := c.ended.Load(); ended != nil {
		(*ended)()
	}
	return c.Conn.Close()
}

// withCloseHook returns a context for one request. onClose is called, possibly more than once, when the request's
// connection is closed or ctx is done.
func whenEnded(ctx context.Context, ended func()) context.Context {
	context.AfterFunc(ctx, ended)
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) {
		used := info.Conn
		if tls, isTLS := used.(interface{ NetConn() net.Conn }); isTLS {
			used = tls.NetConn()
		}
		own := used.(*conn)
		own.ended.Store(&ended)
		if own.isClosed.Load() {
			ended()
		}
	}})
}
