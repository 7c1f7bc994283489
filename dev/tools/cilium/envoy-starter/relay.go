package main

import (
	"context"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	cilium "github.com/cilium/proxy/go/cilium/api"
	cluster "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listener "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	manager "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	upstream "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
)

const (
	ingressIdentity = 8
	// MARK_MAGIC_PROXY_EGRESS in bpf/lib/common.h.
	proxyMark   = 0xb00
	ingressMark = ingressIdentity<<16 | proxyMark
)

var bidirectional = &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}

func relay(envoy grpc.ServerStream, agent *grpc.ClientConn) error {
	method, _ := grpc.MethodFromServerStream(envoy)
	stream, err := agent.NewStream(envoy.Context(), bidirectional, method)
	if err != nil {
		return err
	}

	go func() {
		for {
			var request discovery.DiscoveryRequest
			if envoy.RecvMsg(&request) != nil || stream.SendMsg(&request) != nil {
				return
			}
		}
	}()

	var source string

	for {
		var response discovery.DiscoveryResponse
		if err := stream.RecvMsg(&response); err != nil {
			return err
		}

		for _, resource := range response.Resources {
			edit(resource, &listener.Listener{}, adaptListener)
			edit(resource, &cluster.Cluster{}, func(c *cluster.Cluster) {
				if source == "" {
					source = findIngressAddress(agent)
				}
				adaptCluster(c, source)
			})
		}

		if err := envoy.SendMsg(&response); err != nil {
			return err
		}
	}
}

// edit changes a packed message if it has the type of empty.
func edit[M proto.Message](packed *anypb.Any, empty M, change func(M)) {
	if packed.MessageIs(empty) {
		check(packed.UnmarshalTo(empty))
		change(empty)
		check(anypb.MarshalFrom(packed, empty, proto.MarshalOptions{Deterministic: true}))
	}
}

func removeCilium[F interface{ GetName() string }](filters []F) []F {
	return slices.DeleteFunc(filters, func(filter F) bool { return strings.HasPrefix(filter.GetName(), "cilium.") })
}

// markSocket returns the socket options that cilium.bpf_metadata sets.
func markSocket(mark int64) []*core.SocketOption {
	return []*core.SocketOption{
		{Level: syscall.SOL_IP, Name: syscall.IP_TRANSPARENT, Value: &core.SocketOption_IntValue{IntValue: 1}},
		{Level: syscall.SOL_SOCKET, Name: syscall.SO_MARK, Value: &core.SocketOption_IntValue{IntValue: mark}},
	}
}

// adaptListener removes Cilium's filters, and marks replies as they would. A node port must translate marked replies.
func adaptListener(l *listener.Listener) {
	l.SocketOptions = append(l.SocketOptions, markSocket(proxyMark)...)
	l.ListenerFilters = removeCilium(l.ListenerFilters)
	for _, chain := range l.FilterChains {
		chain.Filters = removeCilium(chain.Filters)
		for _, filter := range chain.Filters {
			edit(filter.GetTypedConfig(), &manager.HttpConnectionManager{}, func(m *manager.HttpConnectionManager) {
				m.HttpFilters = removeCilium(m.HttpFilters)
			})
		}
	}
}

// adaptCluster sets the socket options that cilium.bpf_metadata would, so that BPF sees the identity "ingress".
func adaptCluster(c *cluster.Cluster, source string) {
	for _, options := range c.TypedExtensionProtocolOptions {
		edit(options, &upstream.HttpProtocolOptions{}, func(o *upstream.HttpProtocolOptions) {
			o.HttpFilters = removeCilium(o.HttpFilters)
		})
	}

	c.UpstreamBindConfig = &core.BindConfig{
		SourceAddress: &core.SocketAddress{Address: source, PortSpecifier: &core.SocketAddress_PortValue{}},
		SocketOptions: markSocket(ingressMark),
	}
}

// findIngressAddress waits for the address with that identity in this node's pod network. Listeners name it too, but
// arrive after the clusters.
func findIngressAddress(agent *grpc.ClientConn) (found string) {
	for ; ; time.Sleep(200 * time.Millisecond) {
		subscribe(agent, "NetworkPolicyHosts", "StreamNetworkPolicyHosts", func(resources []*anypb.Any) bool {
			for _, resource := range resources {
				var hosts cilium.NetworkPolicyHosts
				check(resource.UnmarshalTo(&hosts))
				for _, cidr := range hosts.HostAddresses {
					if address, _, _ := strings.Cut(cidr, "/"); hosts.Policy == ingressIdentity && isOnNode(net.ParseIP(address)) {
						found = address
					}
				}
			}

			// The agent fills this type only after the first acknowledgment.
			return found == ""
		})
		if found != "" {
			return found
		}
	}
}

// The interface cilium_host has an address in the node's /24.
func isOnNode(address net.IP) bool {
	network := net.IPNet{IP: address, Mask: net.CIDRMask(24, 32)}

	return slices.ContainsFunc(must(net.InterfaceAddrs()), func(own net.Addr) bool { return network.Contains(own.(*net.IPNet).IP) })
}

// Once it has a listener, the agent applies a network policy only after Envoy has acknowledged it.
func acknowledgePolicies(agent *grpc.ClientConn) {
	for ; ; time.Sleep(time.Second) {
		subscribe(agent, "NetworkPolicy", "StreamNetworkPolicies", func([]*anypb.Any) bool { return true })
	}
}

// subscribe acknowledges resources of one of Cilium's types until the stream fails or wantsMore returns false.
func subscribe(agent *grpc.ClientConn, kind, method string, wantsMore func([]*anypb.Any) bool) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	stream, err := agent.NewStream(ctx, bidirectional, "/cilium."+kind+"DiscoveryService/"+method)
	if err != nil {
		return
	}

	var response discovery.DiscoveryResponse

	for {
		request := &discovery.DiscoveryRequest{
			Node:          &core.Node{Id: "host~127.0.0.1~no-id~localdomain"},
			TypeUrl:       "type.googleapis.com/cilium." + kind,
			VersionInfo:   response.VersionInfo,
			ResponseNonce: response.Nonce,
		}
		if stream.SendMsg(request) != nil || stream.RecvMsg(&response) != nil || !wantsMore(response.Resources) {
			return
		}
	}
}
