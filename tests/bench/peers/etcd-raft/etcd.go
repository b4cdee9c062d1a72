package etcdraft

import (
	"context"
	"log"
	"strconv"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	stats "go.etcd.io/etcd/server/v3/etcdserver/api/v2stats"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"rafthttp.dev/sidecar"
)

// etcd wraps etcd's own rafthttp transport.
type etcd struct{ *rafthttp.Transport }

func newEtcd(config sidecar.Config, node raft.Node) etcd {
	quiet := zap.NewNop()
	t := &rafthttp.Transport{
		Logger: quiet, ID: types.ID(config.Member), ClusterID: types.ID(config.Cluster), Raft: etcdNode{node},
		DialTimeout: time.Second, ServerStats: stats.NewServerStats("", ""),
		LeaderStats: stats.NewLeaderStats(quiet, strconv.FormatUint(config.Member, 16)),
	}
	if err := t.Start(); err != nil {
		log.Fatal(err)
	}
	return etcd{t}
}

func (e etcd) addPeer(id uint64, url string) { e.AddPeer(types.ID(id), []string{url}) }

// etcdNode adapts a raft.Node to the rafthttp.Raft interface.
type etcdNode struct{ raft.Node }

func (n etcdNode) Process(ctx context.Context, m *raftpb.Message) error { return n.Step(ctx, m) }

func (etcdNode) IsIDRemoved(uint64) bool { return false }
