package main

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"
)

// Capabilities that would apply to the whole machine without a user namespace, and that a node doesn't need.
// dev/tools/lab/runc removes the same from containers.
var overTheMachine = []uintptr{
	unix.CAP_SYS_TIME, unix.CAP_SYS_MODULE, unix.CAP_SYS_BOOT, unix.CAP_SYS_RAWIO, unix.CAP_AUDIT_CONTROL, unix.CAP_MAC_ADMIN,
}

// preparePrivileged adds what Cilium and dev/tools/lab/guard need on a node without a user namespace.
func (m *mounter) preparePrivileged(group string) {
	// Talos mounts it on a real node. Each mount is a file system of its own, so pinned programs end with the node.
	m.mount("bpf", "sys/fs/bpf", "")
	// Talos goes on without lower OOM scores only if this file looks like that of a user namespace.
	m.file("proc/1/uid_map", "0 0 1000000\n")

	if _, err := os.Stat("/proc/sysrq-trigger"); err == nil {
		m.file("proc/sysrq-trigger", "")
	}

	var cgroup, network unix.Stat_t

	m.note(group, unix.Stat(group, &cgroup))
	m.note("network namespace", unix.Stat("/proc/self/ns/net", &network))
	m.folder("run/cilium")

	if m.err == nil {
		identity := fmt.Appendln(nil, cgroup.Ino, network.Ino)
		m.note("identity", os.WriteFile(filepath.Join(m.root, "run/cilium/lab-node"), identity, 0o444))
	}
}

func dropCapabilities() error {
	// Capabilities belong to a thread, so this one has to start Talos.
	runtime.LockOSThread()

	for _, capability := range overTheMachine {
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0); err != nil {
			return fmt.Errorf("dropping capability %d: %w", capability, err)
		}
	}

	return nil
}
