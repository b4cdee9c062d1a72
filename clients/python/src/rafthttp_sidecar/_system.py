"""What the client needs to know about the machine."""

import contextlib
import re
import sys
import time
from pathlib import Path

# Where Linux states how much memory a process may use: a file, a pattern for the number, and its unit.
MEMORY_LIMITS = (
    ("/proc/meminfo", r"MemTotal: +(\d+)", 1024),
    ("/proc/self/limits", r"Max address space +(\d+)", 1),
    ("/sys/fs/cgroup/memory.max", r"(\d+)", 1),
    ("/sys/fs/cgroup/memory/memory.limit_in_bytes", r"(\d+)", 1),
)


def uptime() -> float:
    """Reads CLOCK_BOOTTIME where it exists. Unlike time.monotonic, it advances while the machine sleeps."""
    if sys.platform == "linux":
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    else:
        return time.monotonic()


def max_in_memory_bytes() -> int:
    """Returns half of the memory that this process may use. Other systems are assumed to allow 4 GiB."""
    limits: list[int] = []
    for file, pattern, unit in MEMORY_LIMITS:
        with contextlib.suppress(OSError):  # A missing file sets no limit.
            limits += (int(number) * unit for number in re.findall(pattern, Path(file).read_text()))
    return min(limits, default=4 << 30) // 2
