// Sources of the add-ons with the definitions of their kinds: the lab's API server checks Palisade's objects by them.
module palisade/kinds

go 1.26

require (
	github.com/cert-manager/cert-manager v1.21.3
	github.com/cilium/cilium v1.20.5
	github.com/kubernetes-csi/external-snapshotter/client/v8 v8.7.0
	sigs.k8s.io/gateway-api v1.6.3
)
