// The network that the lab's nodes live in. One process has everything that a node finds in its VPC on AWS.
//
// It is the first process in its own namespaces, so everything in the lab ends with it. There is no way out:
// its network has no link to the machine's.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

// Address of the names and the discovery service: the link-local address of the VPC's resolver, as on AWS.
const resolver = "169.254.169.253"

func main() {
	folder := flag.String("folder", "", "the lab's folder: lab.json is read there")
	group := flag.String("group", "", "name of the lab's control group")
	stay := flag.Bool("stay", false, "go on when standard input ends")
	flag.Parse()

	// At its end it kills all processes that it can see.
	if os.Getpid() != 1 {
		log.Fatal("vpc: runs as the first process of namespaces of its own; start it with npm run lab")
	}

	if err := start(settingsFile(filepath.Join(*folder, "lab.json")), *folder, *group); err != nil {
		log.Fatalf("vpc: %v", err)
	}

	// This process adopts the lab's orphans. With this setting the kernel removes them when they end.
	signal.Ignore(syscall.SIGCHLD)
	fmt.Println("ready")
	waitForEnd(*stay)
	stopAll(filepath.Join(*folder, "cgroup", *group))
}

func start(settings settingsFile, folder, group string) error {
	now, err := settings.read()
	if err != nil {
		return err
	}

	if err := run("ip", "link", "set", "lo", "up"); err != nil {
		return err
	}

	for _, address := range []string{now.Management, now.Balancer.Address, resolver} {
		if err := run("ip", "address", "add", address+"/32", "dev", "lo"); err != nil {
			return err
		}
	}

	if err := os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0); err != nil {
		return err
	}

	if err := makeGroup(filepath.Join(folder, "cgroup"), group); err != nil {
		return err
	}

	if err := useResolver(filepath.Join(folder, "resolv.conf")); err != nil {
		return err
	}

	for _, serve := range []func(settingsFile) error{serveNames, serveDiscovery, serveBalancer} {
		if err := serve(settings); err != nil {
			return err
		}
	}

	return serveDoor(filepath.Join(folder, "door"), now.Management)
}

// makeGroup mounts the unified hierarchy for the lab only, whatever the machine itself uses, and creates a group there.
func makeGroup(hierarchy, group string) error {
	if err := os.MkdirAll(hierarchy, 0o755); err != nil {
		return err
	}

	if err := syscall.Mount("none", hierarchy, "cgroup2", 0, ""); err != nil {
		return fmt.Errorf("mount of cgroup2: %w", err)
	}

	// A lab that was killed may have left the group.
	removeGroup(filepath.Join(hierarchy, group))

	return os.MkdirAll(filepath.Join(hierarchy, group), 0o755)
}

// useResolver makes programs of the machine that run in the lab use the lab's names. The machine's own file stays unchanged.
func useResolver(file string) error {
	if err := os.WriteFile(file, []byte("nameserver "+resolver+"\n"), 0o644); err != nil {
		return err
	}

	if err := syscall.Mount(file, "/etc/resolv.conf", "", syscall.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount over /etc/resolv.conf: %w", err)
	}

	return nil
}

// waitForEnd returns when the lab gets a signal to end, or when the process that started it has ended for any reason.
func waitForEnd(stay bool) {
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM)

	if !stay {
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin)
			end <- syscall.SIGTERM
		}()
	}

	<-end
}

func stopAll(group string) {
	for range 100 {
		_ = syscall.Kill(-1, syscall.SIGKILL)

		if removeGroup(group) {
			return
		}

		time.Sleep(50 * time.Millisecond)
	}
}

// removeGroup removes a control group and the groups in it, and returns whether it is gone. A group with processes stays.
func removeGroup(group string) bool {
	inner, _ := os.ReadDir(group)
	for _, entry := range inner {
		if entry.IsDir() {
			removeGroup(filepath.Join(group, entry.Name()))
		}
	}

	err := syscall.Rmdir(group)

	return err == nil || errors.Is(err, syscall.ENOENT)
}

func run(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w: %s", name, args, err, out)
	}

	return nil
}
