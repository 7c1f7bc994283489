package main

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Kernel parameters that Talos and the kubelet write, and that apply to the whole machine.
var machineWide = []string{
	"fs/aio-max-nr", "fs/inotify/max_user_instances", "fs/inotify/max_user_watches",
	"kernel/dmesg_restrict", "kernel/kptr_restrict", "kernel/panic", "kernel/panic_on_oops", "kernel/pid_max",
	"vm/overcommit_memory", "vm/panic_on_oom",
}

// mounter builds the file system below root. After the first error it does nothing more.
type mounter struct {
	root string
	err  error
}

func (m *mounter) note(what string, err error) {
	if m.err == nil && err != nil {
		m.err = fmt.Errorf("%s: %w", what, err)
	}
}

func (m *mounter) folder(path string) {
	if m.err == nil {
		m.note(path, os.MkdirAll(filepath.Join(m.root, path), 0o755))
	}
}

func (m *mounter) mount(kind, path, options string) {
	if m.err == nil {
		m.note("mount of "+kind+" at /"+path, unix.Mount(kind, filepath.Join(m.root, path), kind, 0, options))
	}
}

func (m *mounter) bind(from, path string) {
	if m.err == nil {
		m.note("mount of "+from+" at /"+path, unix.Mount(from, filepath.Join(m.root, path), "", unix.MS_BIND, ""))
	}
}

// file mounts a file with this text over the one at path. The file exists only in memory.
func (m *mounter) file(path, text string) {
	if m.err == nil {
		source := filepath.Join(m.root, "tmp", "file")
		m.note(path, os.WriteFile(source, []byte(text), 0o644))
		m.bind(source, path)
		m.note(path, os.Remove(source))
	}
}

// machineParameters lets the node change the parameters of its own network. All others are read-only, or replaced by files of the node's own.
func (m *mounter) machineParameters() {
	m.folder("tmp/proc")
	m.mount("proc", "tmp/proc", "")
	m.bind(filepath.Join(m.root, "proc/sys"), "proc/sys")
	m.readOnly("proc/sys")
	m.bind(filepath.Join(m.root, "tmp/proc/sys/net"), "proc/sys/net")

	if m.err == nil {
		m.note("unmount of /tmp/proc", unix.Unmount(filepath.Join(m.root, "tmp/proc"), 0))
		m.note("/tmp/proc", os.Remove(filepath.Join(m.root, "tmp/proc")))
	}

	for _, parameter := range machineWide {
		value, err := os.ReadFile(filepath.Join("/proc/sys", parameter))
		m.note(parameter, err)
		m.file(filepath.Join("proc/sys", parameter), string(value))
	}
}

// readOnly keeps the mount's other options, because a user namespace may not remove any.
func (m *mounter) readOnly(path string) {
	if m.err != nil {
		return
	}

	target := filepath.Join(m.root, path)

	var status unix.Statfs_t
	m.note(path, unix.Statfs(target, &status))

	kept := uintptr(status.Flags) & (unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC)
	m.note("read-only /"+path, unix.Mount("", target, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY|kept, ""))
}

// devices adds the machine's harmless devices. The kernel log goes nowhere, because a node may not write to the machine's.
func (m *mounter) devices() {
	m.mount("tmpfs", "dev", "mode=755")

	for name, source := range map[string]string{
		"null": "null", "zero": "zero", "full": "full", "random": "random", "urandom": "urandom", "tty": "tty", "kmsg": "null",
	} {
		m.note(name, os.WriteFile(filepath.Join(m.root, "dev", name), nil, 0o666))
		m.bind(filepath.Join("/dev", source), filepath.Join("dev", name))
	}

	for _, path := range []string{"dev/pts", "dev/shm", "dev/mqueue"} {
		m.folder(path)
	}

	m.mount("devpts", "dev/pts", "newinstance,ptmxmode=0666,mode=620")
	m.mount("tmpfs", "dev/shm", "")
	m.mount("mqueue", "dev/mqueue", "")

	for name, target := range map[string]string{
		"ptmx": "pts/ptmx", "fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2",
	} {
		m.note(name, os.Symlink(target, filepath.Join(m.root, "dev", name)))
	}
}
