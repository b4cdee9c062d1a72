// Package ratelog limits the rate of recurring warnings.
package ratelog

import (
	"log/slog"
	"sync"
	"time"
)

const interval = 5 * time.Second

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

// Limited logs a warning unless the same message was logged in the last five seconds. Every distinct message is
// remembered, so unbounded values belong in args.
func (l *Logger) Limited(message string, args ...any) {
	l.mu.Lock()
	last := l.last[message]
	if time.Since(last.logged) < interval {
		l.last[message] = warning{last.logged, last.suppressed + 1}
		l.mu.Unlock()
		return
	}
	l.last[message] = warning{logged: time.Now()}
	l.mu.Unlock()
	if last.suppressed > 0 {
		args = append(args, "suppressed", last.suppressed)
	}
	l.Warn(message, args...)
}
