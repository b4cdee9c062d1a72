package sidecar

import (
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

type clockReading struct {
	wallMillis int64
	uptime     time.Duration
}

var lastReading atomic.Pointer[clockReading]

// uptime reads CLOCK_BOOTTIME. Unlike Go's monotonic clock, it advances while the machine sleeps.
func uptime() time.Duration {
	// The system call is too slow for each message, so reuse its result until the wall clock changes.
	wallMillis := time.Now().UnixMilli()
	if last := lastReading.Load(); last != nil && last.wallMillis == wallMillis {
		return last.uptime
	}
	const clockBoottime = 7
	var now syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0)
	if errno != 0 {
		panic("sidecar: cannot read CLOCK_BOOTTIME: " + errno.Error()) // Every kernel that Go supports has it.
	}
	lastReading.Store(&clockReading{wallMillis, time.Duration(now.Nano())})
	return time.Duration(now.Nano())
}
