//! What the client needs to know about the machine.

use std::fs;
use std::time::Duration;

/// Reads `CLOCK_BOOTTIME`. Unlike [`std::time::Instant`], it advances while the machine sleeps.
#[cfg(target_os = "linux")]
pub(crate) fn uptime() -> Duration {
    nix::time::ClockId::CLOCK_BOOTTIME.now().expect("every kernel that Rust supports has CLOCK_BOOTTIME").into()
}

/// Reads the monotonic clock, which on some systems stops while the machine sleeps.
#[cfg(not(target_os = "linux"))]
pub(crate) fn uptime() -> Duration {
    static START: std::sync::LazyLock<std::time::Instant> = std::sync::LazyLock::new(std::time::Instant::now);
    START.elapsed()
}

/// Where Linux states how much memory a process may use: a file, the text before the number, and its unit.
const MEMORY_LIMITS: [(&str, &str, u64); 4] = [
    ("/proc/meminfo", "MemTotal:", 1024),
    ("/proc/self/limits", "Max address space", 1),
    ("/sys/fs/cgroup/memory.max", "", 1),
    ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "", 1),
];

/// Returns half of the memory that this process may use. Other systems are assumed to allow 4 GiB.
pub(crate) fn max_in_memory_bytes() -> u64 {
    let limits = MEMORY_LIMITS.iter().filter_map(|(file, label, unit)| {
        let text = fs::read_to_string(file).ok()?;
        Some(text.split_once(label)?.1.split_whitespace().next()?.parse::<u64>().ok()? * unit)
    });
    limits.min().unwrap_or(4 << 30) / 2
}
