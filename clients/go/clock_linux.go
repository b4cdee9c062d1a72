package sidecar

import (
	"syscall"
	"time"
	"unsafe"
)

// uptime reads CLOCK_BOOTTIME. Unlike Go's monotonic clock, it advances while the machine sleeps.
func uptime() time.Duration {
	const clockBoottime = 7
	var now syscall.Timespec
	if _, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0); errno != 0 {
		panic("sidecar: cannot read CLOCK_BOOTTIME: " + errno.Error()) // Every kernel that Go supports has it.
	}
	return time.Duration(now.Nano())
}
