package job

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/machine"
	"muster/internal/sdkspec/timing"
	"muster/internal/unsigned"
	"muster/license"
	"muster/protocol"
)

// device is the identity under which a command asks for its license.
type device struct {
	kind deviceKind
	dir  string
	use  client.Use
	user string
	// person says that the seat belongs to the user [USER-1]. Otherwise the user is only a part of the label.
	person bool
	// process is the name under which a surrounding job has asked.
	process string
}

type deviceKind int

const (
	machineDevice  deviceKind = iota // the directory that SDKs use for the product
	ownDevice                        // a directory of the pool
	parentDevice                     // the device of the surrounding job
	borrowedDevice                   // the machine's device with a borrowed seat, for one job at a time
)

// seatPerJob says whether each job takes a seat of its own, and gives it back [SEAT-5].
func seatPerJob(way license.ChargeWay) bool { return way.Leased() }

// machine is the machine's device. It asks for one charge way, or with 0 for any.
func (r *request) machine(way license.ChargeWay) device {
	d := device{kind: machineDevice, dir: r.machineDir, use: r.use, user: r.user, person: r.user != ""}
	d.use.ChargeWay = way
	return d
}

// own is a device for one job. It gets its directory with its entry in the pool.
func (r *request) own(way license.ChargeWay) device {
	d := device{kind: ownDevice, use: r.use, user: r.user}
	d.use.ChargeWay = way
	return d
}

// surroundingJob finds the job of the same project, product and user that this command runs in. The job's version,
// edition and modules fill in the flags that are left out.
func (r *request) surroundingJob() (d device, pid int, found bool) {
	path := os.Getenv(jobVariable)
	if path == "" {
		return d, 0, false
	}
	d, pid, err := readJob(path)
	sameUser := r.user == "" || protocol.UserName(r.user) == protocol.UserName(d.user)
	if err != nil || cmp.Or(r.use.Product, d.use.Product) != d.use.Product || !sameUser {
		return d, 0, false
	}
	p, err := openPool(r.key, d.use.Product)
	d.use = overlay(d.use, r.use)
	return d, pid, err == nil && filepath.Base(string(p)) == filepath.Base(filepath.Dir(path))
}

// overlay is a job's use with the flags of a command inside of it.
func overlay(u, flags client.Use) client.Use {
	u.Version, u.Edition = cmp.Or(flags.Version, u.Version), cmp.Or(flags.Edition, u.Edition)
	u.Deployment, u.Validation = cmp.Or(flags.Deployment, u.Deployment), cmp.Or(flags.Validation, u.Validation)
	u.Released = cmp.Or(flags.Released, u.Released)
	if flags.Modules != nil {
		u.Modules = flags.Modules
	}
	return u
}

// join makes this command a part of a job. It trusts only the job's vendor keys, unless it has its own.
func (r *request) join(parent device) (err error) {
	r.parent, r.use, r.user = &parent, parent.use, parent.user
	machine.ActFor(parent.process)
	words := strings.Fields(os.Getenv(vendorVariable))
	if len(r.vendorKeys) == 0 && len(words) > 0 {
		r.vendor, err = vendorRing(words)
	}
	return err
}

// openTime is how long a command waits for a directory. Hundreds of jobs may start at once on a busy machine.
const openTime = 2 * time.Minute

// open opens a device's directory.
func (r *request) open(ctx context.Context, d device) (*spool.Spool, error) {
	for began := time.Now(); ; {
		s, err := r.openOnce(d, r.vendor)
		if !errors.Is(err, spool.ErrHeld) || ctx.Err() != nil || time.Since(began) > openTime {
			return s, err
		}
	}
}

func (r *request) openOnce(d device, vendor *license.KeyRing) (*spool.Spool, error) {
	o := spool.Options{Dir: d.dir, LicenseKey: r.key, Vendor: vendor, Use: d.use, Label: hostLabel()}
	if d.person {
		o.User = d.user
	} else if d.user != "" {
		o.Label = protocol.UserLabel(d.user, o.Label)
	}
	s, err := spool.Open(o)
	if err == nil {
		r.warn(s.Damaged())
	}
	return s, err
}

func hostLabel() string {
	label, err := os.Hostname()
	if err != nil || protocol.CheckLabel(label) != nil {
		return ""
	}
	return label
}

// inspect opens a device for work that licenses no program, and so trusts every vendor. It skips an unusable directory.
func (r *request) inspect(d device, work func(*spool.Spool)) {
	if s, err := r.openOnce(d, license.AnyVendor(unsigned.Accepted{})); err == nil {
		defer s.Close()
		work(s)
	}
}

// releaseUntrusted gives back the seat of a grant that the vendor keys have rejected. A release needs a grant.
func (r *request) releaseUntrusted(d device) {
	ctx, cancel := context.WithTimeout(context.Background(), timing.LastSend)
	defer cancel()
	r.inspect(d, func(s *spool.Spool) {
		_, err := s.CheckIn(ctx)
		if err == nil && s.HoldsShortSeat() {
			r.warn(s.Release(ctx))
		}
	})
}
