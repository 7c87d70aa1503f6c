package sim_test

import (
	"errors"
	"fmt"
	"strconv"

	"muster/engine"
	"muster/license"
	"muster/protocol"
)

// Statements about waiting, borrowing, releases and device licenses.

// termPhrases are what a check-in can say beyond its use.
func (r *runner) termPhrases(in *protocol.CheckIn) []phrase {
	return []phrase{
		says(`released TIME`, func(m []string) error {
			at, err := parseTime(m[1])
			in.Released = uint32(at.Unix() / 86400)
			return err
		}),
		says(`borrowing until TIME`, func(m []string) error {
			at, err := parseTime(m[1])
			in.BorrowUntil = uint64(at.Unix())
			return err
		}),
		says(`waiting WORD`, func(m []string) error {
			d, err := parseDuration(m[1])
			in.Wait = uint32(d.Seconds())
			return err
		}),
		says(`wanting the remaining uses`, func([]string) error { in.Terms |= protocol.TermRemaining; return nil }),
	}
}

// askQueue sends a Wait.
func (r *runner) askQueue(s *statement, m []string) error {
	d := r.device(m[1])
	return r.send(s, d, "", protocol.Request{Kind: protocol.KindWait, ID: 1, UUID: d.uuid, Position: d.place})
}

// licenseDevice issues a device license, and verifies it as its device would.
func (r *runner) licenseDevice(s *statement, m []string) error {
	d := r.device(m[1])
	l := engine.DeviceLicense{Code: license.DeviceCode{Client: d.uuid, Machine: 0x0001_0001_0001_0001}}
	err := phrases(m[3],
		says(`until TIME`, func(m []string) error {
			at, err := parseTime(m[1])
			l.Until = at.Unix()
			return err
		}),
		says(`N uses`, func(m []string) (err error) { l.Uses, err = strconv.ParseUint(m[1], 10, 64); return err }),
		says(`on another machine`, func([]string) error { l.Code.Machine *= 2; return nil }),
	)
	p, noProject := r.projectNow(d.project)
	item, noItem := r.itemOrdinal(m[2])
	if err := errors.Join(err, noProject, noItem); err != nil {
		return err
	}
	var signed *license.DeviceLicense
	l.Project, l.Item = p.Ordinal, item
	err = r.operator(s, func(c *engine.Core) (err error) {
		if l, err = c.IssueDeviceLicense(l); err == nil {
			signed, err = c.SignDeviceLicense(l)
		}
		return err
	})
	if err != nil || signed == nil {
		return err
	}
	g, err := r.verifyGrant(signed.Proof, signed.Grant, d.uuid, &license.Wanted{Product: "DBR"})
	if err == nil && (g.Flags != license.GrantDeviceLicense || g.ActiveUntil != l.Until || uint64(g.Credit) != l.Uses || g.Machine != l.Code.Machine) {
		err = fmt.Errorf("the device license is %+v, the server keeps %+v", g, l)
	}
	return err
}
