package main

import (
	"log"
	"net"
	"strings"

	"github.com/miekg/dns"
)

// serveNames is the VPC's resolver. It knows only the lab's names.
func serveNames(file settingsFile) error {
	answer := dns.HandlerFunc(func(w dns.ResponseWriter, request *dns.Msg) {
		reply := new(dns.Msg).SetReply(request)

		now, err := file.read()
		if err != nil {
			log.Printf("names: %v", err)
		}

		for _, question := range request.Question {
			name := strings.ToLower(strings.TrimSuffix(question.Name, "."))
			header := dns.RR_Header{Name: question.Name, Rrtype: question.Qtype, Class: dns.ClassINET, Ttl: 5}
			address, known := now.Names[name]

			switch {
			case !known && len(now.Texts[name]) == 0:
				reply.Rcode = dns.RcodeNameError
			case known && question.Qtype == dns.TypeA:
				reply.Answer = append(reply.Answer, &dns.A{Hdr: header, A: net.ParseIP(address)})
			case question.Qtype == dns.TypeTXT:
				for _, text := range now.Texts[name] {
					reply.Answer = append(reply.Answer, &dns.TXT{Hdr: header, Txt: []string{text}})
				}
			}
		}

		_ = w.WriteMsg(reply)
	})

	packets, err := net.ListenPacket("udp", resolver+":53")
	if err != nil {
		return err
	}

	connections, err := net.Listen("tcp", resolver+":53")
	if err != nil {
		return err
	}

	go func() { log.Fatal((&dns.Server{PacketConn: packets, Handler: answer}).ActivateAndServe()) }()
	go func() { log.Fatal((&dns.Server{Listener: connections, Handler: answer}).ActivateAndServe()) }()

	return nil
}
