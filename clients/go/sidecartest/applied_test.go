package sidecartest

import "testing"

func TestReporterDropsInsteadOfBlockingAndFlushesAtClose(t *testing.T) {
	const total = 2 * maxQueuedReports
	release, sent := make(chan struct{}), 0
	r := startReporter(func(batch []report) error {
		<-release
		if sent += len(batch); len(batch) > maxReportsPerRequest {
			t.Errorf("got a batch of %d reports", len(batch))
		}
		return nil
	})
	for range total {
		r.add(report{})
	}
	close(release)

	err := r.close()
	r.add(report{})

	if dropped := int(r.dropped.Load()); err != nil || dropped == 0 || sent+dropped != total {
		t.Fatalf("sent %d and dropped %d of %d reports, with error %v", sent, dropped, total, err)
	}
}
