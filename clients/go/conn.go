package sidecar

import (
	"context"
	"net"
	"net/http/httptrace"
	"sync/atomic"
)

// A conn reports when it is closed. net/http notices a lost connection at once, but does not end the request while its body is
// blocked in Read.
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

// whenEnded returns a context for one request. The function is called when the request's connection has ended, or the context
// is done, perhaps several times.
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
