package sidecar

import (
	"log/slog"
	"sync"
	"time"
)

const warnInterval = 5 * time.Second

// A logger rate-limits warnings. Each distinct log message is limited independently.
type logger struct {
	*slog.Logger
	mutex    sync.Mutex
	warnings map[string]warning
}

type warning struct {
	logged     time.Time
	suppressed int
}

// warn logs a message at most once per warnInterval. The logger remembers every distinct message, so variable data must
// be passed as attributes.
func (l *logger) warn(message string, attributes ...any) {
	l.mutex.Lock()
	last := l.warnings[message]
	if time.Since(last.logged) < warnInterval {
		l.warnings[message] = warning{last.logged, last.suppressed + 1}
		l.mutex.Unlock()
		return
	}
	l.warnings[message] = warning{logged: time.Now()}
	l.mutex.Unlock()
	if last.suppressed > 0 {
		attributes = append(attributes, "suppressed", last.suppressed)
	}
	l.Warn(message, attributes...)
}
