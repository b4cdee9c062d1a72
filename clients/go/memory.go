package sidecar

import (
	"math"
	"os"
	"regexp"
	"runtime/debug"
	"strconv"
)

// The files in which Linux states how much memory a process may use.
var memoryLimits = []struct {
	file, pattern string
	unit          int64
}{
	{"/proc/meminfo", `MemTotal: +(\d+)`, 1024},
	{"/proc/self/limits", `Max address space +(\d+)`, 1},
	{"/sys/fs/cgroup/memory.max", `(\d+)`, 1},
	{"/sys/fs/cgroup/memory/memory.limit_in_bytes", `(\d+)`, 1},
}

// maxInMemoryBytes returns half of the memory that this process may use. Go cannot recover from a failed allocation.
func maxInMemoryBytes() int64 {
	memory := int64(math.MaxInt64)
	for _, limit := range memoryLimits {
		text, _ := os.ReadFile(limit.file) // A missing file sets no limit.
		if match := regexp.MustCompile(limit.pattern).FindSubmatch(text); match != nil {
			value, _ := strconv.ParseInt(string(match[1]), 10, 64) // An overflow yields the maximum.
			memory = min(memory, value*limit.unit)
		}
	}
	if memory == math.MaxInt64 {
		memory = 4 << 30 // Assumed on other systems.
	}
	return min(min(memory, debug.SetMemoryLimit(-1))/2, math.MaxInt)
}
