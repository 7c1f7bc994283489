// Starts one Talos node as Docker would start Talos' own image: in namespaces and a control group of its own, with the read-only files that
// all nodes share and with its own disk. It runs in the lab's network, and ends with the node.
//
// A node has a user namespace too. Its root user has every right inside and few outside. Talos notices what it may not do, and goes on.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
)

type node struct {
	// The image's files, read-only and shared by all nodes.
	image string
	// The node's folder, with disk/, user-data and pid.
	folder string
	// Control group to create for the node.
	group string
	// Full name, as EC2 assigns it.
	hostname string
	address  netip.Prefix
	// Network for its pods.
	pods string
	// Address from which the lab itself calls the node.
	management string
	// No user namespace: the kernel refuses Cilium's BPF calls in one. Root on the node is then root on the machine.
	privileged bool
}

func main() {
	var (
		n       node
		address string
		inside  bool
	)

	flag.StringVar(&n.image, "image", "", "folder of the node's read-only files")
	flag.StringVar(&n.folder, "folder", "", "folder of this node: disk/ and user-data")
	flag.StringVar(&n.group, "group", "", "control group to make for it")
	flag.StringVar(&n.hostname, "hostname", "", "full host name")
	flag.StringVar(&address, "address", "", "address with the length of its subnet's prefix")
	flag.StringVar(&n.pods, "pods", "", "network of its pods")
	flag.StringVar(&n.management, "management", "", "address that the lab calls nodes from")
	flag.BoolVar(&n.privileged, "privileged", false, "run without a user namespace, for Cilium")
	flag.BoolVar(&inside, "inside", false, "set by this program itself, in the new namespaces")
	flag.Parse()

	var err error
	if n.address, err = netip.ParsePrefix(address); err != nil {
		log.Fatalf("node: -address: %v", err)
	}

	if inside {
		log.Fatalf("node: %v", n.become())
	}

	if err := n.start(); err != nil {
		log.Fatalf("node: %v", err)
	}
}

// start returns when the node has ended.
func (n node) start() error {
	if err := n.enterGroup(); err != nil {
		return err
	}

	// The node waits until this pipe is closed, which happens when its network is ready.
	waiting, ready, err := os.Pipe()
	if err != nil {
		return err
	}

	child := exec.Command("/proc/self/exe", append([]string{"-inside"}, os.Args[1:]...)...)
	child.Stdout, child.Stderr, child.ExtraFiles = os.Stdout, os.Stderr, []*os.File{waiting}
	everybody := []syscall.SysProcIDMap{{ContainerID: 0, HostID: 0, Size: 1_000_000}}
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID |
			syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC | syscall.CLONE_NEWCGROUP,
		UidMappings:                everybody,
		GidMappings:                everybody,
		GidMappingsEnableSetgroups: true,
		Pdeathsig:                  syscall.SIGKILL,
	}

	if n.privileged {
		child.SysProcAttr.Cloneflags &^= syscall.CLONE_NEWUSER
		child.SysProcAttr.UidMappings, child.SysProcAttr.GidMappings = nil, nil
	}

	// The kernel sends the signal when the thread ends that started the child.
	runtime.LockOSThread()

	if err := child.Start(); err != nil {
		return err
	}

	pid := strconv.Itoa(child.Process.Pid)
	pidFile := filepath.Join(n.folder, "pid")

	if err := os.WriteFile(pidFile, []byte(pid), 0o644); err != nil {
		return err
	}
	defer os.Remove(pidFile)

	if err := n.connect(pid); err != nil {
		return err
	}

	ready.Close()
	// The node's console says how it ended.
	_ = child.Wait()

	return nil
}

// enterGroup creates the node's control group and moves this process there, so that the child sees it as the root of the hierarchy.
func (n node) enterGroup() error {
	if err := os.MkdirAll(n.group, 0o755); err != nil {
		return err
	}

	return os.WriteFile(filepath.Join(n.group, "cgroup.procs"), []byte(strconv.Itoa(os.Getpid())), 0)
}

// connect links the node to the lab's network. As in a VPC, every packet goes through the router, even to neighbours in the subnet:
// the router answers ARP requests for their addresses.
func (n node) connect(pid string) error {
	// Names of network interfaces have 15 characters at most.
	link := "node" + pid
	router := n.address.Masked().Addr().Next().String()

	commands := []string{
		"ip link add " + link + " type veth peer name eth0 netns " + pid,
		"ip address add " + router + "/32 dev " + link,
		"ip link set " + link + " up",
		"ip route replace " + n.address.Addr().String() + "/32 dev " + link + " src " + n.management,
	}

	// A VPC has no routes to pods. Only the bridge that replaces Cilium needs them.
	if !n.privileged {
		commands = append(commands, "ip route replace "+n.pods+" via "+n.address.Addr().String()+" dev "+link+" onlink")
	}

	return runAll(commands, map[string]string{
		"/proc/sys/net/ipv4/conf/" + link + "/proxy_arp":    "1",
		"/proc/sys/net/ipv4/neigh/" + link + "/proxy_delay": "0",
	})
}

func runAll(commands []string, settings map[string]string) error {
	for _, command := range commands {
		words := strings.Fields(command)
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", command, err, out)
		}
	}

	for path, value := range settings {
		if err := os.WriteFile(path, []byte(value), 0); err != nil {
			return err
		}
	}

	return nil
}
