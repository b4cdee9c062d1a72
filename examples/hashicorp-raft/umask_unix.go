//go:build unix

package main

import "syscall"

// hashicorp/raft creates its directories with mode 0755 and its snapshots with mode 0666, and has no option for either.
// Only the umask can keep other users from reading the stored values.
func init() {
	syscall.Umask(0o077)
}
