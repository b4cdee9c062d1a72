// Package freeport chooses addresses for the sidecars that tests start.
package freeport

import (
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"testing"
)

// The ports are below the ephemeral range, so that no connection occupies one while its sidecar starts or restarts.
const first, count = 11000, 1000

var tried atomic.Int32

// Address returns an unused loopback address. Consecutive calls return different ones.
func Address(t testing.TB) string {
	for range count {
		address := fmt.Sprintf("127.0.0.1:%d", first+(os.Getpid()+int(tried.Add(1)))%count)
		if listener, err := net.Listen("tcp", address); err == nil {
			listener.Close()
			return address
		}
	}
	t.Fatalf("no free port between %d and %d", first, first+count)
	return ""
}
