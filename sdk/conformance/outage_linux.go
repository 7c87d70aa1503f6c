package main

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"
)

const shortRuns = 100

// measureOffline prints how long short programs take while all packets to the server are dropped [APP-4].
func measureOffline(lines []string) error {
	fmt.Printf("| SDK | %d runs online | offline | longer by | counted afterwards |\n|---|---|---|---|---|\n", shortRuns)
	for _, line := range lines {
		of, err := introduce(line)
		if err == nil {
			err = runCase(of, seventh(compareOffline))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// compareOffline lets the runs of two homes take turns, so that a busy moment of the machine meets both.
func compareOffline(w *world) {
	nowhere, closeIt := dropping()
	defer closeIt()
	office, laptop := w.newHome(), w.newHome()
	online, back := w.buy("scan", "500"), w.buy("scan", "500")
	office.run(here, online)
	laptop.run(here, back)
	offline, key := back, w.server.Key()
	key.ProjectID = back.id
	for i := range key.Addresses {
		key.Addresses[i].HostPort = nowhere
	}
	offline.key = key.String()
	timed := func(h home, p project) float64 {
		began := time.Now()
		h.scan(p)
		return time.Since(began).Seconds()
	}
	with, without := 0.0, 0.0
	for range shortRuns {
		with += timed(office, online)
		without += timed(laptop, offline)
	}
	laptop.run(here, back)
	counted, err := w.server.Uses(back.item)
	must(err)
	fmt.Printf("| %s | %.1f s | %.1f s | %.1f s | %d |\n", w.sdk.name, with, without, without-with, counted)
}

// dropping opens a port whose queue of connections is full. Linux drops all further tries, as a firewall does.
func dropping() (hostPort string, closeIt func()) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(err)
	socket, err := l.SyscallConn()
	must(err)
	must(socket.Control(func(fd uintptr) { must(syscall.Listen(int(fd), 0)) }))
	first, err := net.Dial("tcp", l.Addr().String())
	must(err)
	return l.Addr().String(), func() { must(errors.Join(first.Close(), l.Close())) }
}
