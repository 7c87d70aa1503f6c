package freeport

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"muster/internal/errno"
)

// Address never returns a port twice.
func TestAddressesDiffer(t *testing.T) {
	seen := map[string]bool{}
	for range 3 * block {
		if address := Must(t); seen[address] {
			t.Fatalf("%s was chosen twice", address)
		} else {
			seen[address] = true
		}
	}
}

func TestRetryWaitsForPort(t *testing.T) {
	address := Must(t)
	holder, err := Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	tries := 0
	listener, err := Retry(func(address string) (net.Listener, error) {
		tries++
		if tries == 3 {
			holder.Close()
		}
		return net.Listen("tcp", address)
	}, address)
	if err != nil || tries != 3 {
		t.Fatalf("got %v after %d tries, want the port at the third", err, tries)
	}
	listener.Close()
}

func TestRetryGivesUp(t *testing.T) {
	for fault, retries := range map[error]bool{errno.InUse: true, io.EOF: false} {
		synctest.Test(t, func(t *testing.T) {
			tries := 0
			_, err := Retry(func(fault error) (int, error) { tries++; return 0, fault }, fault)
			if !errors.Is(err, fault) || (tries > 1) != retries {
				t.Errorf("got %v after %d tries, want %v, retried: %v", err, tries, fault, retries)
			}
		})
	}
}
