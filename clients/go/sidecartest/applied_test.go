package sidecartest

import "testing"

func TestReporterDropsInsteadOfBlockingAndFlushesAtClose(t *testing.T) {
	const total = 2 * maxQueuedReports
	release, sent, toldOfLoss := make(chan struct{}), 0, false
	r := startReporter(func(batch []report, hasLost bool) error {
		<-release
		toldOfLoss = hasLost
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

	if dropped := int(r.dropped.Load()); err != nil || dropped == 0 || !toldOfLoss || sent+dropped != total {
		t.Fatalf("sent %d and dropped %d of %d reports, with error %v", sent, dropped, total, err)
	}
}
