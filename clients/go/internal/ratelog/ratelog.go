// Package ratelog limits the rate of recurring warnings.
package ratelog

import (
	"log/slog"
	"sync"
	"time"
)

const (
	interval = 5 * time.Second

	// Further distinct messages share one rate limit.
	maxMessages = 64
)

// A Logger is a [slog.Logger] that can also suppress repeated warnings.
type Logger struct {
	*slog.Logger
	mu   sync.Mutex
	last map[string]warning
}

type warning struct {
	logged     time.Time
	suppressed int
}

// New returns a Logger that writes to log.
func New(log *slog.Logger) *Logger {
	return &Logger{Logger: log, last: map[string]warning{}}
}

// Limited logs a warning unless the same message was logged in the last five seconds. Values belong in args.
func (l *Logger) Limited(message string, args ...any) {
	l.mu.Lock()
	key := message
	if _, known := l.last[key]; !known && len(l.last) >= maxMessages {
		key = ""
	}
	last := l.last[key]
	if time.Since(last.logged) < interval {
		l.last[key] = warning{last.logged, last.suppressed + 1}
		l.mu.Unlock()
		return
	}
	l.last[key] = warning{logged: time.Now()}
	l.mu.Unlock()
	if last.suppressed > 0 {
		args = append(args, "suppressed", last.suppressed)
	}
	l.Warn(message, args...)
}
