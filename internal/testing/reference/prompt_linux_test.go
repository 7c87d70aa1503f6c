//go:build !quick

package reference

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"muster/internal/testing/proof"
)

// desk is a shell in the folder of both servers, which have a license and a sale.
type desk struct {
	*servers
	t   *testing.T
	env []string
	// meanwhile is a script that runs between a question and its answer.
	meanwhile string
}

const deskSetup = `
muster-vendor keygen --vendor Acme --out acme.key && muster vendor-key add acme.key.pub
uuid=$(muster status | grep -Eo '[0-9A-F-]{36}')
license() {
  name=$1 && shift
  muster-vendor draft --key acme.key --organization 1 --license-id $name --product $name --modules QR "$@" -o $name.draft
  muster-vendor activate --key acme.key --uuid $uuid $name.draft -o $name.lic
  muster import $name.lic --new-project $name && muster key $name >$name.key
}
license Desk --model perpetual --quota 2
license Team --model subscription --quota 500 --expiry 2099-12-31
license Scans --model pay-per-use --quota 1000 --expiry 2099-12-31
muster-vendor draft --key acme.key --organization 1 --license-id Till --product Till --model perpetual --quota 1 -o Till.draft
muster-vendor revise --key acme.key --quota 5 Team.lic -o less.lic
echo 'a long secret of the team' >password && muster project edit Team --device-labels --password password --yes && muster key Team >Team.key
muster project create --name Spare
muster token create --name automation --scope read
muster-vendor token create --name shop --role issuer
echo 'Items: [{ItemId: app, Product: App, Quota: 5}]' >items.yaml
muster-vendor product set App
muster-vendor template set pro --items items.yaml --model subscription --months 12
for n in 11 12; do
  muster-vendor entitlement create --organization $n --name "Buyer $n Ltd" --contact it@c$n.example --template pro --license $n --order A-$n
  muster-vendor entitlement code $n --json | sed -n 's/.*"keyLink": "\(.*\)".*/\1/p' >link-$n
done
muster activate "$(cat link-11)" --yes
muster-vendor entitlement change 11 --term Quota=1 --yes
printf 'order,customer,contacts,template\nA-17,Delta Ltd,it@delta.example,pro\n' >orders.csv
printf 'name,contacts\nEcho Ltd,it@echo.example\n' >customers.csv
`

func newDesk(t *testing.T) *desk {
	d := &desk{servers: startServers(t), t: t}
	d.env = []string{"PATH=" + buildPrograms(t) + ":" + os.Getenv("PATH"), "HOME=" + d.dir}
	d.must(deskSetup)
	return d
}

// run runs a script without a terminal.
func (d *desk) run(script string) (stdout, stderr string, err error) {
	sh := exec.CommandContext(d.t.Context(), "sh", "-eu", "-c", script)
	var out, errs strings.Builder
	sh.Dir, sh.Env, sh.Stdout, sh.Stderr = d.dir, d.env, &out, &errs
	err = sh.Run()
	return out.String(), errs.String(), err
}

func (d *desk) must(script string) (stdout string) {
	d.t.Helper()
	stdout, stderr, err := d.run(script)
	if err != nil {
		d.t.Fatalf("%s\n%s%v", script, stderr, err)
	}
	return stdout
}

const (
	columns = 80
	asked   = "[y/N]"
)

// typed runs a line in a terminal, answers each question, and returns the screen.
func (d *desk) typed(line, answer string) (screen string) {
	d.t.Helper()
	keyboard, terminal := proof.Terminal(d.t)
	must(d.t, unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}))
	sh := exec.CommandContext(d.t.Context(), "sh", "-c", line)
	sh.Dir, sh.Env, sh.Stdin, sh.Stdout, sh.Stderr = d.dir, d.env, terminal, terminal, terminal
	sh.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	must(d.t, sh.Start())
	must(d.t, terminal.Close())
	for part, answered := make([]byte, 4096), 0; ; {
		n, err := keyboard.Read(part)
		if err != nil { // the shell has ended
			_ = sh.Wait()
			_ = keyboard.Close()
			return strings.ReplaceAll(screen, "\r\n", "\n")
		}
		screen += string(part[:n])
		for ; answered < strings.Count(screen, asked); answered++ {
			d.must(d.meanwhile)
			_, _ = keyboard.WriteString(answer + "\n")
		}
	}
}

// state changes with everything that a command does to the servers.
func (d *desk) state() string {
	const changes = ` | awk '!/project.key/ { print $1 }'` // reading a password is in the audit log too
	return d.must("muster audit list" + changes + "; muster-vendor audit" + changes + "; muster item list")
}

func oneLine(screen string) string { return strings.Join(strings.Fields(screen), " ") }

// helpPages has the help of each command, by its path.
func (d *desk) helpPages(commands ...string) map[string]string {
	pages := map[string]string{}
	for len(commands) > 0 {
		command := commands[0]
		commands, pages[command] = commands[1:], d.must(command+" --help")
		_, usage, _ := strings.Cut(pages[command], "Usage:\n")
		for _, section := range strings.Split(usage, "\n\n")[1:] {
			title, list, _ := strings.Cut(section, "\n")
			if strings.HasSuffix(title, "Flags:") || title == "Aliases:" || title == "Examples:" {
				continue
			}
			for line := range strings.Lines(list) {
				commands = append(commands, command+" "+strings.Fields(line)[0])
			}
		}
	}
	return pages
}
