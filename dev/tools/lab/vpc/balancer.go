package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// headStart is how long a target has to answer before the next one is tried too.
const headStart = 50 * time.Millisecond

// serveBalancer stands in for the network load balancer of the Kubernetes API. It forwards TCP connections to a control plane that answers.
// Unlike on AWS, the control plane sees the load balancer's address and not the client's.
func serveBalancer(file settingsFile) error {
	now, err := file.read()
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", net.JoinHostPort(now.Balancer.Address, strconv.Itoa(now.Balancer.Port)))
	if err != nil {
		return err
	}

	group := &targetGroup{}
	go group.watch(filepath.Dir(string(file)), now.Balancer.Address, now.Balancer.Port)

	go func() {
		for turn := 0; ; turn++ {
			client, err := listener.Accept()
			if err != nil {
				log.Fatal(err)
			}

			go func() {
				if !group.forward(client, turn, now.Balancer.Address, now.Balancer.Port) {
					balance(file, client, turn)
				}
			}()
		}
	}()

	return nil
}

func balance(file settingsFile, client net.Conn, turn int) {
	now, err := file.read()
	if err != nil {
		log.Printf("balancer: %v", err)
	}

	var (
		isTaken atomic.Bool
		dials   sync.WaitGroup
	)

	// A node that is down drops packets. Waiting for each one's timeout would add seconds to the outage that a drill measures.
	targets := now.Balancer.Targets
	for i := 0; i < len(targets) && !isTaken.Load(); i++ {
		address := net.JoinHostPort(targets[(turn+i)%len(targets)], strconv.Itoa(now.Balancer.Port))
		dials.Go(func() {
			target, err := dial(now.Balancer.Address, address)
			if err != nil {
				return
			}

			if isTaken.CompareAndSwap(false, true) {
				join(client, target)
			}

			target.Close()
		})
		time.Sleep(headStart)
	}

	dials.Wait()
	client.Close()
}

// serveDoor lets programs on the machine into the lab, as the tunnel through the bastion does. A connection to the socket
// starts with a line "address:port", and is then forwarded there from the management address.
func serveDoor(path, management string) error {
	_ = os.Remove(path)

	listener, err := net.Listen("unix", path)
	if err != nil {
		return err
	}

	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				log.Fatal(err)
			}

			go func() {
				var address string
				if _, err := fmt.Fscanf(client, "%s\n", &address); err == nil {
					if target, err := dial(management, address); err == nil {
						join(client, target)

						return
					}
				}

				client.Close()
			}()
		}
	}()

	return nil
}

func dial(from, to string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: time.Second, LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}

	return dialer.Dial("tcp", to)
}

// join copies in both directions until both have ended. It passes the end of one direction on, so that the other side can still answer.
func join(one, other net.Conn) {
	done := make(chan struct{})

	pump := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)

		if half, ok := to.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}

		done <- struct{}{}
	}

	go pump(one, other)
	go pump(other, one)
	<-done
	<-done
	one.Close()
	other.Close()
}
