//go:build guest

package guest

import "testing"

// procedures are functions of testdata/procedures.sh. Each continues with the machine as the one before left it.
var procedures = []struct {
	name        string
	rebootFirst bool
}{
	{name: "install_released"},
	{name: "upgrade"},
	{name: "install_vendor"},
	{name: "serve_after_reboot", rebootFirst: true},
	{name: "send_signals"},
	{name: "restore_vendor"},
	{name: "restore_in_place"},
	{name: "restore_onto_disk"},
	{name: "move_data"},
	{name: "open_port_443"},
	{name: "serve_moved_after_reboot", rebootFirst: true},
	{name: "purge"},
	{name: "install_fresh"},
}

func TestProcedures(t *testing.T) {
	m := boot(t, withPackages)
	for _, p := range procedures {
		passed := t.Run(p.name, func(t *testing.T) {
			if p.rebootFirst {
				m.reboot(t)
			}
			m.run(t, "./procedures.sh "+p.name)
		})
		if !passed {
			return
		}
	}
}

func TestSellingOnline(t *testing.T) {
	m := boot(t, withPackages)
	m.run(t, "sudo shop/run.sh -k life_of_a_buyer")
	m.reboot(t)
	m.run(t, "sudo systemctl is-system-running --wait")
	m.run(t, "for unit in muster muster-vendor muster-stripe caddy; do systemctl is-active $unit || exit; done")
	m.run(t, "curl -sS --fail http://127.0.0.1:48090/readyz")
}

// TestContainers runs the functions of testdata/containers.sh, each on the machine as the one before left it.
func TestContainers(t *testing.T) {
	m := boot(t, withDocker)
	for _, name := range []string{
		"prepare", "first_start", "back_up", "restore_first", "upgrade", "restore_again", "dashboards", "limit_memory",
		"without_compose", "cluster", "shop",
	} {
		if !t.Run(name, func(t *testing.T) { m.run(t, "./containers.sh "+name) }) {
			return
		}
	}
}
