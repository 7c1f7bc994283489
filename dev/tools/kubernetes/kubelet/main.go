// Command kubelet is Kubernetes' kubelet, except that it never resizes a pod in place.
//
// Lab nodes run without cgroupsPerQOS, because the machine may lack the controllers of cgroup v2. The kubelet 1.36.8
// then takes every new container with a request for a resized one, and panics in doPodResizeAction. Talos turns
// cgroupsPerQOS on, so real nodes are not affected.
package main

import (
	"context"
	"os"
	"runtime"
	"strings"

	"k8s.io/apiserver/pkg/util/feature"
	"k8s.io/component-base/cli"
	"k8s.io/component-base/featuregate"
	_ "k8s.io/component-base/logs/json/register"
	_ "k8s.io/component-base/metrics/prometheus/clientgo"
	_ "k8s.io/component-base/metrics/prometheus/version"
	"k8s.io/kubernetes/cmd/kubelet/app"
	"k8s.io/kubernetes/pkg/features"
)

// gatesWithoutResize turns the locked gate off only for the function that permits a resize. Other features depend on
// the gate.
type gatesWithoutResize struct {
	featuregate.MutableVersionedFeatureGate
}

func (g gatesWithoutResize) Enabled(name featuregate.Feature) bool {
	if name == features.InPlacePodVerticalScaling {
		caller, _, _, _ := runtime.Caller(1)
		if strings.HasSuffix(runtime.FuncForPC(caller).Name(), ".IsInPlacePodVerticalScalingAllowed") {
			return false
		}
	}

	return g.MutableVersionedFeatureGate.Enabled(name)
}

func main() {
	feature.DefaultFeatureGate = gatesWithoutResize{feature.DefaultMutableFeatureGate}
	os.Exit(cli.Run(app.NewKubeletCommand(context.Background())))
}
