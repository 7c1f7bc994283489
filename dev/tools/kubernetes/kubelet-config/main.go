// Command kubelet-config reports whether a kubelet on Talos accepts its settings. It reads a JSON list of requests, and
// writes a JSON list of answers. It runs the steps of the kubelet's start that need no node.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"
	_ "unsafe" // For go:linkname.

	cadvisor "github.com/google/cadvisor/info/v1"
	"github.com/spf13/pflag"
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/util/feature"
	cliflag "k8s.io/component-base/cli/flag"
	"k8s.io/klog/v2"
	"k8s.io/kubelet/config/v1beta1"
	_ "k8s.io/kubernetes/cmd/kubelet/app"
	"k8s.io/kubernetes/cmd/kubelet/app/options"
	"k8s.io/kubernetes/pkg/kubelet/apis/config"
	"k8s.io/kubernetes/pkg/kubelet/apis/config/validation"
	"k8s.io/kubernetes/pkg/kubelet/cm"
	"k8s.io/kubernetes/pkg/kubelet/cm/cpumanager"
	"k8s.io/kubernetes/pkg/kubelet/cm/memorymanager"
	"k8s.io/kubernetes/pkg/kubelet/cm/topologymanager"
	"k8s.io/kubernetes/pkg/kubelet/eviction"
	evictionapi "k8s.io/kubernetes/pkg/kubelet/eviction/api"
	"k8s.io/kubernetes/pkg/kubelet/logs"
	"k8s.io/utils/cpuset"
	"k8s.io/utils/ptr"
)

// The kubelet doesn't export these steps.

//go:linkname loadConfigFile k8s.io/kubernetes/cmd/kubelet/app.loadConfigFile
func loadConfigFile(ctx context.Context, name string) (*config.KubeletConfiguration, error)

//go:linkname parseResourceList k8s.io/kubernetes/cmd/kubelet/app.parseResourceList
func parseResourceList(amounts map[string]string) (v1.ResourceList, error)

type request struct {
	Config map[string]any `json:"config"`
	Args   []string       `json:"args"`
}

type answer struct {
	// Why the kubelet exits. Empty if it doesn't.
	Error string `json:"error"`
	// The signals that have a hard eviction threshold.
	Signals []string `json:"signals"`
}

// addTalosDefaults sets the defaults that matter to validation. Their source is NewKubeletConfiguration in Talos'
// internal/app/machined/pkg/controllers/k8s, which another module can't import.
func addTalosDefaults(file *v1beta1.KubeletConfiguration, given map[string]any) {
	file.TypeMeta = metav1.TypeMeta{APIVersion: v1beta1.SchemeGroupVersion.String(), Kind: "KubeletConfiguration"}
	file.ContainerRuntimeEndpoint = "unix:///run/containerd/containerd.sock"
	if file.SerializeImagePulls == nil {
		file.SerializeImagePulls = ptr.To(false)
	}
	if len(file.SystemReserved) == 0 {
		// Those of a worker.
		file.SystemReserved = map[string]string{"cpu": "50m", "memory": "384Mi", "ephemeral-storage": "256Mi", "pid": "100"}
	}
	if _, isGiven := given["shutdownGracePeriod"]; !isGiven {
		file.ShutdownGracePeriod.Duration = 30 * time.Second
	}
	if _, isGiven := given["shutdownGracePeriodCriticalPods"]; !isGiven {
		file.ShutdownGracePeriodCriticalPods.Duration = 10 * time.Second
	}
}

func load(given request, path string) (*config.KubeletConfiguration, error) {
	var file v1beta1.KubeletConfiguration
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(given.Config, &file, true); err != nil {
		return nil, err
	}
	addTalosDefaults(&file, given.Config)
	text, err := json.Marshal(file)
	check(err)
	check(os.WriteFile(path, text, 0o600))
	settings, err := loadConfigFile(context.Background(), path)
	if err != nil {
		return nil, err
	}
	// The result must not depend on the cgroups of the machine that runs the test.
	settings.FailCgroupV1 = false
	// As kubeletConfigFlagPrecedence, which would end this process at a malformed flag.
	flags := pflag.NewFlagSet("kubelet", pflag.ContinueOnError)
	flags.SetNormalizeFunc(cliflag.WordSepNormalizeFunc)
	flags.SetOutput(io.Discard)
	options.AddKubeletConfigFlags(flags, settings)
	return settings, flags.Parse(given.Args)
}

func evaluate(given request, path string) answer {
	s, err := load(given, path)
	if err != nil {
		return answer{Error: err.Error()}
	}
	// As in the kubelet's run function, a list of CPUs replaces the reserved amounts.
	if cpus, err := cpuset.Parse(s.ReservedSystemCPUs); err == nil && cpus.Size() > 0 {
		delete(s.KubeReserved, "cpu")
		s.SystemReserved["cpu"] = strconv.Itoa(cpus.Size())
	}
	if err := errors.Join(
		validation.ValidateKubeletConfiguration(s, feature.DefaultFeatureGate),
		keepError(cliflag.TLSVersion(s.TLSMinVersion)),
		keepError(parseResourceList(s.KubeReserved)),
		keepError(parseResourceList(s.SystemReserved)),
		keepError(cm.ParseQOSReserved(s.QOSReserved)),
		keepError(eviction.ParseThresholdConfig(
			s.EnforceNodeAllocatable, s.EvictionHard, s.EvictionSoft, s.EvictionSoftGracePeriod, s.EvictionMinimumReclaim)),
		keepError(logs.NewContainerLogManager(
			nil, nil, s.ContainerLogMaxSize, int(s.ContainerLogMaxFiles), 1, s.ContainerLogMonitorInterval)),
	); err != nil {
		return answer{Error: err.Error()}
	}
	thresholds, err := eviction.ParseThresholdConfig(nil, s.EvictionHard, nil, nil, nil)
	check(err)
	signals := []string{}
	for _, threshold := range thresholds {
		signals = append(signals, string(threshold.Signal))
	}
	if err := createManagers(s, thresholds, filepath.Dir(path)); err != nil {
		return answer{Error: err.Error()}
	}
	return answer{Signals: signals}
}

// createManagers creates the CPU and memory managers for a node with 16 CPUs and 64 GiB.
func createManagers(s *config.KubeletConfiguration, thresholds []evictionapi.Threshold, folder string) error {
	const cpus, memory = 16, 64 << 30
	node := cadvisor.Node{Memory: memory}
	for id := range cpus {
		node.Cores = append(node.Cores, cadvisor.Core{Id: id, Threads: []int{id}})
	}
	machine := &cadvisor.MachineInfo{NumCores: cpus, NumSockets: 1, MemoryCapacity: memory, Topology: []cadvisor.Node{node}}
	reserved := v1.ResourceList{}
	add := func(name v1.ResourceName, amount resource.Quantity) {
		amount.Add(reserved[name])
		reserved[name] = amount
	}
	for _, amounts := range []map[string]string{s.SystemReserved, s.KubeReserved} {
		list, err := parseResourceList(amounts)
		check(err)
		for name, amount := range list {
			add(name, amount)
		}
	}
	for _, threshold := range thresholds {
		if threshold.Signal == evictionapi.SignalMemoryAvailable {
			capacity := resource.NewQuantity(memory, resource.BinarySI)
			add(v1.ResourceMemory, *evictionapi.GetThresholdQuantity(threshold.Value, capacity))
		}
	}
	reservedCPUs, err := cpuset.Parse(s.ReservedSystemCPUs)
	check(err)
	silent := klog.Logger{}
	affinity := topologymanager.NewFakeManager()
	return errors.Join(
		keepError(cpumanager.NewManager(
			silent, s.CPUManagerPolicy, nil, time.Second, machine, reservedCPUs, reserved, folder, affinity)),
		keepError(memorymanager.NewManager(
			silent, s.MemoryManagerPolicy, machine, reserved, s.ReservedMemory, folder, affinity)),
	)
}

func keepError[T any](_ T, err error) error {
	return err
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}

func main() {
	klog.SetLogger(klog.New(nil))
	var requests []request
	check(json.NewDecoder(os.Stdin).Decode(&requests))
	folder, err := os.MkdirTemp("", "kubelet-config-")
	check(err)
	defer os.RemoveAll(folder)
	answers := make([]answer, len(requests))
	for index, given := range requests {
		answers[index] = evaluate(given, filepath.Join(folder, "kubelet.json"))
	}
	check(json.NewEncoder(os.Stdout).Encode(answers))
}
