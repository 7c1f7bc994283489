// Runs in place of runc on a lab's node. It removes settings from a container's specification that the lab's machine may not support,
// then becomes runc:
//   - an OOM score below 0, and the capability to set one, need CAP_SYS_RESOURCE on the machine;
//   - limits need controllers of cgroup v2, which are missing on a machine with cgroup v1.
//
// On a node without a user namespace it also keeps privileged containers from changing the machine.
package main

import (
	"encoding/json"
	"log"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/opencontainers/runtime-spec/specs-go"
	"golang.org/x/sys/unix"
)

const runc = "/usr/bin/runc.real"

// A node without a user namespace has dropped these: dev/tools/lab/node/privileged.go.
var overTheMachine = []string{
	"CAP_SYS_TIME", "CAP_SYS_MODULE", "CAP_SYS_BOOT", "CAP_SYS_RAWIO", "CAP_AUDIT_CONTROL", "CAP_MAC_ADMIN",
}

func main() {
	for i, argument := range os.Args[:len(os.Args)-1] {
		var err error

		switch argument {
		case "--bundle", "-b":
			err = rewrite(filepath.Join(os.Args[i+1], "config.json"), soften)
		case "--process":
			// Lifecycle hooks and kubectl exec ask for the container's capabilities again.
			err = rewrite(os.Args[i+1], softenProcess)
		}

		if err != nil {
			log.Fatalf("runc of the lab: %v", err)
		}
	}

	log.Fatalf("%s: %v", runc, syscall.Exec(runc, os.Args, os.Environ()))
}

func rewrite[T any](path string, change func(*T)) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	var value T
	if err := json.Unmarshal(data, &value); err != nil {
		return err
	}

	change(&value)

	if data, err = json.Marshal(value); err != nil {
		return err
	}

	return os.WriteFile(path, data, 0o600)
}

func soften(spec *specs.Spec) {
	if spec.Process != nil {
		softenProcess(spec.Process)
	}

	if spec.Linux == nil {
		return
	}

	if limits := spec.Linux.Resources; limits != nil {
		limits.Memory, limits.CPU, limits.Pids, limits.Unified = nil, nil, nil, nil
	}

	if isPrivilegedNode() {
		spec.Linux.ReadonlyPaths = append(spec.Linux.ReadonlyPaths, "/proc/sys", "/proc/sysrq-trigger")

		for i, mount := range spec.Mounts {
			if mount.Type == "sysfs" {
				spec.Mounts[i].Options = append(mount.Options, "ro")
			}
		}
	}
}

func softenProcess(process *specs.Process) {
	if process.OOMScoreAdj != nil && *process.OOMScoreAdj < 0 {
		process.OOMScoreAdj = nil
	}

	withheld := []string{"CAP_SYS_RESOURCE"}
	if isPrivilegedNode() {
		withheld = append(withheld, overTheMachine...)
	}

	if sets := process.Capabilities; sets != nil {
		for _, set := range []*[]string{&sets.Bounding, &sets.Effective, &sets.Inheritable, &sets.Permitted, &sets.Ambient} {
			*set = slices.DeleteFunc(*set, func(name string) bool { return slices.Contains(withheld, name) })
		}
	}
}

// isPrivilegedNode looks for the BPF file system, which only a node without a user namespace has.
func isPrivilegedNode() bool {
	var status unix.Statfs_t

	return unix.Statfs("/sys/fs/bpf", &status) == nil && status.Type == unix.BPF_FS_MAGIC
}
