package main

import (
	"bytes"
	"context"
	"log"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/siderolabs/discovery-api/api/v1alpha1/server/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
)

// serveDiscovery stands in for discovery.talos.dev with its public protocol, in memory and without TLS. Nodes encrypt what they
// send to each other, so it can't be read here.
func serveDiscovery(settingsFile) error {
	listener, err := net.Listen("tcp", resolver+":3000")
	if err != nil {
		return err
	}

	server := grpc.NewServer()
	pb.RegisterClusterServer(server, &discovery{clusters: map[string]*cluster{}})

	go func() { log.Fatal(server.Serve(listener)) }()

	return nil
}

type cluster struct {
	affiliates map[string]*pb.Affiliate
	watchers   map[chan *pb.WatchResponse]struct{}
}

// tell skips a watcher that is a thousand changes behind.
func (c *cluster) tell(change *pb.WatchResponse) {
	for watcher := range c.watchers {
		select {
		case watcher <- change:
		default:
		}
	}
}

type discovery struct {
	pb.UnimplementedClusterServer

	mu       sync.Mutex
	clusters map[string]*cluster
}

// locked gives `use` exclusive access to the cluster.
func (d *discovery) locked(id string, use func(*cluster)) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.clusters[id] == nil {
		d.clusters[id] = &cluster{affiliates: map[string]*pb.Affiliate{}, watchers: map[chan *pb.WatchResponse]struct{}{}}
	}

	use(d.clusters[id])
}

func (d *discovery) Hello(ctx context.Context, _ *pb.HelloRequest) (*pb.HelloResponse, error) {
	response := &pb.HelloResponse{}

	if client, ok := peer.FromContext(ctx); ok {
		if address, ok := client.Addr.(*net.TCPAddr); ok {
			response.ClientIp = address.IP.To4()
		}
	}

	return response, nil
}

func (d *discovery) AffiliateUpdate(_ context.Context, r *pb.AffiliateUpdateRequest) (*pb.AffiliateUpdateResponse, error) {
	d.locked(r.ClusterId, func(c *cluster) {
		next := &pb.Affiliate{Id: r.AffiliateId, Data: r.AffiliateData, Endpoints: r.AffiliateEndpoints}

		// An update without data adds endpoints to what is known.
		if before := c.affiliates[r.AffiliateId]; before != nil {
			if next.Data == nil {
				next.Data = before.Data
			}

			next.Endpoints = slices.Concat(before.Endpoints, next.Endpoints)
		}

		slices.SortFunc(next.Endpoints, bytes.Compare)
		next.Endpoints = slices.CompactFunc(next.Endpoints, bytes.Equal)
		c.affiliates[r.AffiliateId] = next
		c.tell(&pb.WatchResponse{Affiliates: []*pb.Affiliate{next}})
	})

	return &pb.AffiliateUpdateResponse{}, nil
}

func (d *discovery) AffiliateDelete(_ context.Context, r *pb.AffiliateDeleteRequest) (*pb.AffiliateDeleteResponse, error) {
	d.locked(r.ClusterId, func(c *cluster) {
		delete(c.affiliates, r.AffiliateId)
		c.tell(&pb.WatchResponse{Affiliates: []*pb.Affiliate{{Id: r.AffiliateId}}, Deleted: true})
	})

	return &pb.AffiliateDeleteResponse{}, nil
}

func (d *discovery) List(_ context.Context, r *pb.ListRequest) (*pb.ListResponse, error) {
	response := &pb.ListResponse{}
	d.locked(r.ClusterId, func(c *cluster) { response.Affiliates = slices.Collect(maps.Values(c.affiliates)) })

	return response, nil
}

func (d *discovery) Watch(r *pb.WatchRequest, stream grpc.ServerStreamingServer[pb.WatchResponse]) error {
	changes := make(chan *pb.WatchResponse, 1000)

	d.locked(r.ClusterId, func(c *cluster) {
		c.watchers[changes] = struct{}{}
		changes <- &pb.WatchResponse{Affiliates: slices.Collect(maps.Values(c.affiliates))}
	})
	defer d.locked(r.ClusterId, func(c *cluster) { delete(c.watchers, changes) })

	for {
		select {
		case <-stream.Context().Done():
			return nil
		case change := <-changes:
			if err := stream.Send(change); err != nil {
				return err
			}
		}
	}
}
