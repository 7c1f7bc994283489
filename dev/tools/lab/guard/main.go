// Command guard runs its arguments as a program, but only if that program would be confined to one lab node. It starts
// Talos on a node without a user namespace, and Cilium's agent in its container. It only reads.
//
// Cilium attaches BPF programs to the cgroup and the network interfaces that it sees, and sets kernel parameters. One of
// them, kernel.unprivileged_bpf_disabled, can't be reset without a reboot. This prevents accidents; it is no sandbox.
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// The inodes of the node's cgroup and network namespace, from dev/tools/lab/node. The agent's pod mounts this folder.
const identityFile = "/run/cilium/lab-node"

// The inode of the root of every cgroup hierarchy.
const rootCgroup = 1

func main() {
	log.SetFlags(0)
	log.SetPrefix("lab-guard: ")

	if len(os.Args) < 2 {
		log.Fatal("usage: lab-guard PROGRAM [ARGUMENT...]")
	}

	if err := check(); err != nil {
		log.Fatalf("refusing to start %s:\n%v", os.Args[1], err)
	}

	// test/rigs/lab/lab.ts waits for this line.
	log.Print("confined to the node")
	log.Fatal(unix.Exec(os.Args[1], os.Args[1:], os.Environ()))
}

func check() error {
	text, err := os.ReadFile(identityFile)
	if err != nil {
		return fmt.Errorf("this is not a lab node: %w", err)
	}

	var cgroup, network uint64
	if _, err := fmt.Sscan(string(text), &cgroup, &network); err != nil {
		return fmt.Errorf("%s: %w", identityFile, err)
	}

	var problems []error
	if !hasInode("/proc/self/ns/net", network) {
		problems = append(problems, errors.New("the network namespace is not the node's"))
	}

	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return err
	}

	for line := range strings.Lines(string(mounts)) {
		fields := strings.Fields(line)

		switch path, kind := fields[1], fields[2]; {
		case kind == "cgroup2" && (cgroup == rootCgroup || !hasInode(path, cgroup)):
			problems = append(problems, fmt.Errorf("%s is not the node's cgroup", path))
		case kind == "sysfs" && isWritable(path, unix.SYSFS_MAGIC):
			problems = append(problems, fmt.Errorf("%s is writable", path))
		}
	}

	// Cilium's chart mounts the node's parameters below /host.
	for _, path := range []string{"/proc/sys", "/proc/sysrq-trigger", "/host/proc/sys"} {
		problems = append(problems, checkParameters(path))
	}

	return errors.Join(problems...)
}

// checkParameters reports the first writable kernel parameter. Those in net/ belong to the network namespace.
func checkParameters(root string) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case path == root+"/net":
			return fs.SkipDir
		case !entry.IsDir() && isWritable(path, unix.PROC_SUPER_MAGIC):
			return fmt.Errorf("the kernel parameter %s is writable", path)
		default:
			return nil
		}
	})
}

// isWritable is false for a path that another kind of file system covers: writes there don't reach the kernel.
func isWritable(path string, kind int64) bool {
	var status unix.Statfs_t

	return unix.Statfs(path, &status) != nil || status.Type == kind && status.Flags&unix.ST_RDONLY == 0
}

func hasInode(path string, inode uint64) bool {
	var status unix.Stat_t

	return unix.Stat(path, &status) == nil && status.Ino == inode
}
