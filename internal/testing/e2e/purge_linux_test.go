package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/internal/testing/traces"
	"muster/license"
	"muster/storage"
)

// Purges on small volumes, with default settings. [OPS-7] [OPS-10]

var deletionTime = flag.Duration("deletions", 15*time.Second, "how long TestStreamOfDeletions removes devices")

const (
	volumeBytes = 1 << 30
	volumeFloor = volumeBytes / 8
)

// smallSite is a server or a cluster of which each node has a volume of its own.
type smallSite struct {
	t       *testing.T
	servers []*bench.Server
	scanner *client.Client
	removed int
}

func newSmallSite(t *testing.T, nodes int) *smallSite {
	proof.Long(t)
	if os.Geteuid() != 0 {
		t.Skip("needs root, to mount a small disk")
	}
	t.Parallel() // it mostly waits
	o := crashServer(t, t.TempDir())
	o.Items[0][slices.IndexFunc(o.Items[0], func(f license.Field) bool { return f.Name == "ChargeWay" })].Value = "server"
	for i := range nodes {
		volume := filepath.Join(o.Dir, bench.NodeName(i))
		must(t, os.Mkdir(volume, 0o700))
		must(t, unix.Mount("tmpfs", volume, "tmpfs", 0, fmt.Sprint("size=", volumeBytes)))
		t.Cleanup(func() { must(t, unix.Unmount(volume, unix.MNT_DETACH)) })
	}
	s := &smallSite{t: t}
	if nodes == 1 {
		o.Dir = filepath.Join(o.Dir, bench.NodeName(0))
		server, err := bench.StartServer(t.Context(), o)
		must(t, err)
		t.Cleanup(func() { server.Kill() }) // also after a restart
		s.servers = []*bench.Server{server}
	} else {
		c, err := bench.StartCluster(t.Context(), o, nodes)
		must(t, err)
		t.Cleanup(c.Kill)
		s.servers = c.Servers
	}
	s.call("PATCH", "projects/Demo", map[string]bool{"deviceLabels": true}, nil)
	s.scanner = s.checkIn("", license.Scan)
	t.Cleanup(func() { s.scanner.Close() })
	return s
}

func (s *smallSite) call(method, path string, in, out any) {
	s.t.Helper()
	must(s.t, s.servers[0].Admin().Call(s.t.Context(), method, "/api/v1/"+path, in, out))
}

func (s *smallSite) checkIn(label string, way license.ChargeWay) *client.Client {
	s.t.Helper()
	device, err := client.New(client.Options{LicenseKey: s.servers[0].Key, Vendor: s.servers[0].Ring(), Label: label})
	must(s.t, err)
	for range 2 { // the first answer asks for the label
		_, err = device.CheckIn(s.t.Context(), client.Use{Product: bench.Product, ChargeWay: way, Deployment: "server"})
		must(s.t, err)
	}
	return device
}

// retireDevice counts one use, lets a new device with a label come and go, and removes that.
func (s *smallSite) retireDevice() {
	s.t.Helper()
	must(s.t, s.scanner.Report(s.t.Context(), client.Count{Module: "QR", Count: 1}))
	device := s.checkIn("zenobia", license.Server)
	defer device.Close()
	must(s.t, device.Release(s.t.Context()))
	s.call("POST", "devices/"+device.State().UUID.String()+"/remove", nil, nil)
	s.removed++
}

func (s *smallSite) erasures(node *bench.Server) (state admin.ErasureState) {
	must(s.t, node.Admin().Call(s.t.Context(), "GET", "/api/v1/erasures", nil, &state))
	return state
}

// awaitPurge calls meanwhile until all nodes have purged their files, and searches these for the labels.
func (s *smallSite) awaitPurge(meanwhile func()) {
	s.t.Helper()
	last := s.erasures(s.servers[0]).Last
	proof.Until(s.t, "all nodes have purged their files", func() bool {
		meanwhile()
		return !slices.ContainsFunc(s.servers, func(n *bench.Server) bool { return s.erasures(n).PurgedThrough < last })
	})
}

func (s *smallSite) wantNoLabels() {
	s.t.Helper()
	for _, node := range s.servers {
		if found := traces.InDir(s.t, node.DataDir(), "zenobia"); found != nil {
			s.t.Errorf("deleted labels are in %q", found)
		}
	}
}

func (s *smallSite) free(node *bench.Server) int64 {
	free, err := (&storage.Dir{Path: node.Dir}).Free()
	must(s.t, err)
	return int64(free)
}

// fill lets another program take all of the first volume but so many bytes.
func (s *smallSite) fill(left int64) (undo func()) {
	f, err := os.Create(filepath.Join(s.servers[0].Dir, "other"))
	must(s.t, err)
	defer f.Close()
	proof.Until(s.t, "the volume is filled", func() bool { // the server may write at the same time
		return unix.Fallocate(int(f.Fd()), 0, 0, s.free(s.servers[0])-left) == nil
	})
	return func() { must(s.t, os.Remove(f.Name())) }
}

func (s *smallSite) diskLow() bool {
	var server admin.Server
	s.call("GET", "server", nil, &server)
	return server.DiskLow
}

func TestStreamOfDeletions(t *testing.T) {
	for name, nodes := range map[string]int{"server": 1, "cluster": 3} {
		t.Run(name, func(t *testing.T) {
			s, most := newSmallSite(t, nodes), int64(0)
			began := time.Now()
			retire := func() {
				time.Sleep(time.Until(began.Add(time.Duration(s.removed) * time.Second / 10)))
				s.retireDevice()
				for _, node := range s.servers {
					most = max(most, volumeBytes-s.free(node))
				}
			}
			for time.Since(began) < *deletionTime {
				retire()
			}
			s.awaitPurge(retire) // a purge ends while further deletions come
			ended := time.Now()
			s.awaitPurge(func() {})
			t.Logf("measured: %s: %d deletions in %v; at most %d MB on a volume; the last label was gone after %v", name,
				s.removed, ended.Sub(began).Round(time.Second), most/1e6, time.Since(ended).Round(time.Second))
			s.wantNoLabels()
			counts, err := s.servers[0].Counts(t.Context())
			must(t, err)
			if uses := counts[0].Usage.Uses + counts[1].Usage.Uses; most > 300e6 || uses != uint64(s.removed) {
				t.Errorf("%d MB at most and %d uses; want less than 300 MB, and %d uses", most/1e6, uses, s.removed)
			}
		})
	}
}

func TestPurgeNearTheFloor(t *testing.T) {
	s := newSmallSite(t, 1)
	s.retireDevice()
	s.awaitPurge(func() {}) // now the journal has segments of the full size
	s.fill(volumeFloor + 20<<20)
	s.retireDevice()
	s.awaitPurge(func() {
		if s.diskLow() {
			t.Fatal("the purge has stopped the serving of devices")
		}
	})
	s.wantNoLabels()
	s.retireDevice()
}

// Without room, the purge waits as a health problem, and no backup gets the deleted data. Little room is enough.
func TestPurgeOnAFullDisk(t *testing.T) {
	s := newSmallSite(t, 1)
	s.retireDevice()
	s.awaitPurge(func() {})
	s.retireDevice() // its purge begins after a pause
	undo := s.fill(10 << 20)
	proof.Until(t, "the status names the problem", func() bool {
		status, err := s.servers[0].Call(t.Context(), "GET", "/api/v1/server", nil)
		return err == nil && strings.Contains(string(status), "deleted data can't be removed")
	})
	_, err := s.servers[0].Call(t.Context(), "GET", "/api/v1/backup", nil)
	if err == nil || !strings.Contains(err.Error(), "Free space on the disk") {
		t.Fatalf("a backup: %v, want a refusal with the remedy", err)
	}
	undo()
	s.fill(volumeFloor - 10<<20)
	backup, err := s.servers[0].Call(t.Context(), "GET", "/api/v1/backup", nil)
	must(t, err)
	if traces.In(t, backup, "zenobia") != nil || !s.diskLow() {
		t.Errorf("the backup has a deleted label, or the disk is not low; want a purge below the floor")
	}
	s.wantNoLabels()
}

// A backup needs no room in the data directory.
func TestBackupOfAFullDisk(t *testing.T) {
	s := newSmallSite(t, 1)
	server := s.servers[0]
	must(t, s.scanner.Report(t.Context(), client.Count{Module: "QR", Count: 7}))
	must(t, server.Stop(time.Minute)) // the state is in a checkpoint
	must(t, server.Restart(server.Options()))
	s.fill(0)
	proof.Until(t, "the disk is low", s.diskLow)
	file, restored := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "data")
	for _, args := range [][]string{{"backup", file, "--data", server.DataDir()}, {"restore", file, "--data", restored}} {
		if out, err := exec.Command(built(t), args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", args[0], err, out)
		}
	}
}
