package remedies

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"muster/activation/hostedtest"
	"muster/admin"
	"muster/cmd/muster/program"
	"muster/internal/backups"
	"muster/internal/certificate"
	"muster/internal/freeport"
	"muster/internal/machine"
	"muster/internal/memory"
	"muster/internal/problems"
	"muster/license"
	"muster/license/issue"
	"muster/server"
)

// Health problems of a license server [ACT-3]. Most rows restart it, which must not hide them.

var problemRows = []row{{
	name: "one changed value", problem: problems.HardwareChanged, alarm: "MusterProblem", says: "CPU changed",
	given: all(onHardware("cpu 2", "board 1"), reboot),
	advice: remedies{
		"put the former value back": onHardware("cpu 1", "board 1"),
		"the setting rebind": all(takeNamedUUID, rebindAsTold, restartServer(func(c *server.Config) { c.Rebind = nil }),
			onHardware("cpu 2", "board 2"), works, onHardware("cpu 1", "board 1"), works, onHardware("cpu 2", "board 1")),
	},
}, {
	name: "rebind before the revision", problem: problems.ItemsSuspended, alarm: "MusterItemsSuspended",
	given:  all(onHardware("cpu 2", "board 1"), readHardwareWarning, takeNamedUUID, refused(checkIn)),
	advice: remedies{"Set rebind to the former UUID": takeLicensedUUID, "a revision for the UUID": rebindAsTold},
}, {
	name: "one unreadable value", problem: problems.HardwareChanged, alarm: "MusterProblem", says: "board serial",
	given: onHardware("cpu 1", ""), advice: remedies{"the setting rebind": all(takeNamedUUID, rebindAsTold)},
}, {
	name: "rebind to another machine's UUID", problem: problems.Setting, alarm: "MusterProblem", says: "does not fit",
	given:  all(onHardware("cpu 2", "board 2"), takeLicensedUUID, refused(checkIn)),
	advice: remedies{"remove the setting": all(restartServer(func(c *server.Config) { c.Rebind = nil }), buyAnother(""))},
}, {
	name: "two changed values", problem: problems.ItemsSuspended, alarm: "MusterItemsSuspended",
	given: all(onHardware("cpu 2", "board 2"), reboot, shows("status --json", `"moved": true`), shows("status", "refuses")),
	says:  "CPU and board serial changed",
	advice: remedies{
		"Put the former hardware back": onHardware("cpu 2", "board 1"),
		"a revision for the UUID":      all(rebindAsTold, shows("status --json", `"moved": false`)),
		"muster license archive 1001":  all(muster("license archive 1001"), buyAnother("")),
	},
}, {
	name: "untrusted vendor key", problem: problems.ItemsSuspended, alarm: "MusterItemsSuspended",
	given:  all(distrustVendor, reboot),
	advice: remedies{"muster vendor-key add": muster("vendor-key add PUB")},
}, {
	name: "nearly full disk", problem: problems.DiskLow, alarm: "MusterDiskLow",
	given:  all(webhook(http.StatusOK), freeSpace(1<<30), eventually(shows("alerts log", "delivered"))),
	manual: remedies{"free space": freeSpace(1 << 41)},
}, {
	name: "discarded data", problem: problems.DataDirectory, alarm: "MusterProblem", says: "uses the discarded data",
	given: all(restoreInto("restored", "--yes"), reboot),
	advice: remedies{
		"set data":              restartServer(func(c *server.Config) { c.Data = filepath.Join(c.Data, "restored") }),
		"move that folder away": func(s *scene) error { return os.RemoveAll(s.dataFile("restored")) },
	},
}, {
	name: "restored copy", problem: problems.Restored, alarm: "MusterProblem",
	given:  all(restoreInto("copy"), restartServer(func(c *server.Config) { c.Data = filepath.Join(c.Data, "copy") })),
	advice: remedies{"muster go-live": muster("go-live --yes")},
}, {
	name: "little memory", problem: problems.Memory, alarm: "MusterProblem", says: "needs 210 MiB of the 256 MiB",
	given: all(memoryLimit(256<<20), reboot), advice: remedies{"raise that memory limit": memoryLimit(512 << 20)},
}, {
	name: "failed backup", problem: problems.Backup, alarm: "MusterBackupFails", given: backupsFail,
	manual: remedies{"muster backups list": all(unblockBackups, muster("backups now"))},
}, {
	name: "clock jumped", problem: problems.Clock, alarm: "MusterClockJumped", given: jumpClock(2 * time.Hour),
	advice: remedies{"set it right": jumpClock(0), "muster clock accept": muster("clock accept")},
}, {
	name: "certificate ends", problem: problems.Certificate, alarm: "MusterProblem", says: "HTTP port ends on",
	given:  all(restartServer(func(c *server.Config) { c.HTTPTLS = true }), oldCertificate, reboot),
	advice: remedies{"muster certificate renew": muster("certificate renew")},
}, {
	name: "binding after the first start", problem: problems.Setting, alarm: "MusterProblem",
	given:  restartServer(func(c *server.Config) { c.Binding, c.BindingGiven = license.BindKey, true }),
	advice: remedies{"leave the setting out": restartServer(func(c *server.Config) { c.BindingGiven = false })},
}, {
	name: "remote port is taken", problem: problems.Setting, alarm: "MusterProblem", given: losePortalPort,
	advice: remedies{"muster portal open": openPortal, "muster portal close": muster("portal close")},
}, {
	name: "vendor is silent", problem: problems.Vendor, alarm: "MusterProblem",
	given:  all(activateAndLoseVendor, wait(4*day), reboot),
	advice: remedies{"muster activation stop": muster("activation stop LICENSE")},
}, {
	name: "webhook refuses", problem: problems.Alerts, alarm: "MusterProblem",
	given:  all(alertsFail, reboot, muster("status")),
	advice: remedies{"muster alerts test": all(webhook(http.StatusOK), muster("alerts test"))},
}}

var (
	// reboot also makes the server look after its work every second.
	reboot      = restartServer(func(c *server.Config) { c.AlertInterval = time.Second })
	alertsFail  = all(webhook(http.StatusBadGateway), works, muster("alerts check"), eventually(shows("alerts log", "502")))
	backupsFail = all(blockBackups, muster("backups schedule daily"), reboot)
)

func hardware(cpu, board string) (facts machine.Facts) {
	for i, value := range []string{"id", cpu, board, "card"} {
		facts.Set(i, value)
	}
	return facts
}

// bindToHardware replaces a server that has no license yet.
var bindToHardware = restartServer(func(c *server.Config) {
	c.Data, c.Binding, c.Facts = c.Data+"-bound", license.BindHardware, hardware("cpu 1", "board 1")
})

func onHardware(cpu, board string) step {
	return restartServer(func(c *server.Config) { c.Facts = hardware(cpu, board) })
}

func (s *scene) namedUUID() license.UUID {
	uuid, err := license.ParseUUID(regexp.MustCompile(`[0-9A-F-]{36}`).FindString(s.refusal))
	s.must(err)
	return uuid
}

func readHardwareWarning(s *scene) (err error) {
	_, s.refusal, err = s.run("status")
	return err
}

func takeNamedUUID(s *scene) error {
	return restartServer(func(c *server.Config) { c.Rebind = new(s.namedUUID()) })(s)
}

func takeLicensedUUID(s *scene) error {
	return restartServer(func(c *server.Config) { c.Rebind = &s.file.ServerUUIDs[0] })(s)
}

// rebindAsTold imports a revision for the refusal's UUID.
func rebindAsTold(s *scene) (err error) {
	s.file, err = issue.Revise(s.file, issue.Revision{Servers: []license.UUID{s.namedUUID()}}, s.vendor.Now().Unix())
	s.must(err)
	s.send(s.file)
	return muster("import FILE --yes")(s)
}

// activateAndLoseVendor activates a second license by its code, at an activation server that then stops.
func activateAndLoseVendor(s *scene) error {
	vendor, err := hostedtest.Start(s.config())
	s.must(err)
	defer vendor.Close()
	order := json.RawMessage(`{"customer": {"name": "Beta"},
		"items": [{"ItemId": "more", "Product": "` + hostedtest.Product + `", "ChargeWay": "scan", "Quota": 5,
		"Expiry": "` + s.valueOf("DAY+365") + `"}]}`)
	var sold struct{ License, KeyLink string }
	s.must(vendor.Call("POST", "entitlements", order, &sold))
	s.must(vendor.Call("GET", "entitlements/"+sold.License+"/code", nil, &sold))
	s.names["LICENSE"], s.names["LINK"] = sold.License, sold.KeyLink
	return muster("activate --yes LINK --trust " + vendor.SigningKey.Public().ID)(s)
}

func distrustVendor(s *scene) error {
	key := s.vendor.SigningKey.Public()
	text, err := key.MarshalText()
	s.must(err)
	s.write("PUB", text)
	return muster("vendor-key remove --suspend " + key.ID)(s)
}

// webhook sends the alerts to a receiver that answers with a status.
func webhook(status int) step {
	return func(s *scene) error {
		receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
		}))
		s.t.Cleanup(receiver.Close)
		s.write("SECRET", []byte(strings.Repeat("secret", 5)))
		return muster("alerts webhook set --secret-file SECRET " + receiver.URL)(s)
	}
}

func (s *scene) dataFile(name string) string { return filepath.Join(s.server.Config.Data, name) }

// restoreInto restores into a folder of the data directory, as the manual of 1.1.0 did for a volume.
func restoreInto(folder string, flags ...string) step {
	return func(s *scene) error {
		s.names["BACKUP"] = filepath.Join(s.t.TempDir(), "backup")
		s.must(muster("backup BACKUP")(s))
		var said strings.Builder
		args := append([]string{"restore", s.names["BACKUP"], "--data", s.dataFile(folder)}, flags...)
		if program.Run(s.t.Context(), args, &said, &said) != program.ExitOK {
			return errors.New(said.String())
		}
		return nil
	}
}

func memoryLimit(limit uint64) step {
	use := memory.Use{Limit: limit, Tables: 160 << 20, Heap: 50 << 20}
	return restartServer(func(c *server.Config) { c.Memory = func() memory.Use { return use } })
}

func blockBackups(s *scene) error { return os.WriteFile(s.dataFile(backups.DefaultFolder), nil, 0o600) }

func unblockBackups(s *scene) error { return os.Remove(s.dataFile(backups.DefaultFolder)) }

func jumpClock(by time.Duration) step {
	return func(s *scene) error {
		s.jumped.Store(int64(by))
		return nil
	}
}

// oldCertificate leaves ten days of the server's own certificate.
func oldCertificate(s *scene) error {
	_, err := certificate.Renew(s.dataFile(admin.CertFile), s.dataFile(server.CertKeyFile), s.vendor.Now().Add(-720*day))
	return err
}

func openPortal(s *scene) (err error) {
	s.names["PORT"], err = freeport.Address()
	s.must(err)
	return muster("portal open licenses.example.com --listen PORT")(s)
}

// losePortalPort lets another program take the port while the server is stopped.
func losePortalPort(s *scene) error {
	s.must(openPortal(s))
	s.must(s.server.Stop())
	other, err := freeport.Listen(s.names["PORT"])
	s.must(err)
	s.t.Cleanup(func() { other.Close() })
	return s.server.Start()
}
