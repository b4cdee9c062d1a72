module rafthttp-example/etcd-raft

go 1.26

require (
	github.com/anishathalye/porcupine v1.3.1
	go.etcd.io/raft/v3 v3.7.0
	google.golang.org/protobuf v1.36.11
	rafthttp.dev/sidecar v0.4.0
	rafthttp.dev/sidecar/etcdraft v0.4.0
)

replace (
	rafthttp.dev/sidecar => ../../clients/go
	rafthttp.dev/sidecar/etcdraft => ../../clients/go/etcdraft
)
