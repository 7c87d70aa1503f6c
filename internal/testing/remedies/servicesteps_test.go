package remedies

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"muster/internal/testing/proof"
)

// What the operator of an installed service does.

// sudo runs a script in a root shell of the current host.
func sudo(script string) step { return keep("OUTPUT", "(?s).*", script) }

// keep is sudo, and gives a name to the part of the output that matches.
func keep(name, expression, script string) step {
	return func(s *scene) error {
		out, err := s.host.sudo(placeholder.ReplaceAllStringFunc(script, s.valueOf))
		wanted := regexp.MustCompile(expression)
		if err == nil && !wanted.MatchString(out) {
			return fmt.Errorf("%s: no %q in: %s", script, expression, out)
		}
		s.names[name] = wanted.FindString(out)
		return err
	}
}

func prints(script, expression string) step { return keep("OUTPUT", expression, script) }

// said checks the output of the last script.
func said(words string) step {
	return func(s *scene) error {
		wantWords(s.t, s.names["OUTPUT"], words)
		return nil
	}
}

func withoutSudo(script string) step {
	return func(s *scene) error {
		_, err := s.host.run("bash", "-ec", script)
		return err
	}
}

// blockAfter is the first block of code behind some words of a page.
func (s *scene) blockAfter(page, words string) string {
	_, rest, _ := strings.Cut(readPage(s.t, page), words)
	block := regexp.MustCompile("(?s)```\\w*\n(.*?)```").FindStringSubmatch(rest)
	if block == nil {
		s.t.Fatalf("%s has no code behind %q", page, words)
	}
	return block[1]
}

var prompt = regexp.MustCompile(`(?m)^ *[#$] `)

// asPrinted runs that block. The pairs are what a reader replaces in it.
func asPrinted(page, words string, pairs ...string) step {
	return func(s *scene) error {
		script := prompt.ReplaceAllString(s.blockAfter(page, words), "")
		return sudo(strings.NewReplacer(pairs...).Replace(script))(s)
	}
}

// on makes a host the current one. A new one has nothing installed.
func on(letter byte) step {
	return func(s *scene) error {
		if s.host = s.hosts[letter]; s.host != nil {
			return nil
		}
		s.host = newHost(s.t, "license-"+string(letter))
		s.hosts[letter] = s.host
		return s.host.plug(s.hosts['a'], int(letter-'a')+1)
	}
}

// carry copies a file from another host to the current one.
func carry(from byte, name string) step {
	return func(s *scene) error {
		data, err := os.ReadFile(s.hosts[from].path(name))
		return errors.Join(err, os.WriteFile(s.host.path(name), data, 0o644))
	}
}

// unpack puts the programs of a version into op's home.
func unpack(version string) step {
	return all(func(*scene) error { return build(version) }, sudo("ln -sf programs/"+version+"/* ."))
}

func install(version string) step {
	return all(unpack(version), unpackSettings(version), asPrinted("install/linux", "On any other Linux", "tar xzf", "#"))
}

// unpackSettings gives an older release the file of its own archive: it refuses newer settings.
func unpackSettings(version string) step {
	return func(s *scene) error {
		if version == today {
			return nil
		}
		text, err := exec.Command("git", "show", version+":deploy/muster.yaml").Output()
		if err != nil {
			return err
		}
		return sudo("cat >deploy/muster.yaml <<'END'\n" + string(text) + "END\n")(s)
	}
}

// replacePrograms is an upgrade without a package, or the way back.
func replacePrograms(version string) step {
	return all(unpack(version), sudo("install -m 0755 muster muster-vendor /usr/local/bin/"))
}

func keepUUID(name string) step {
	return keep(name, `[0-9A-F-]{36}`, "muster status 2>/dev/null")
}

var (
	startService   = sudo("systemctl start muster")
	stopService    = sudo("systemctl stop muster")
	restartService = sudo("systemctl restart muster")
	handOutKey     = sudo("muster key 2001-100001 >key")

	firstLicense = all(keepUUID("FIRST"), sudo(`./muster-vendor keygen --vendor Acme --out acme.key
		./muster-vendor trial --key acme.key --uuid FIRST --license-id 1001 --item-id app \
			--organization 2001 --product App -o acme.lic
		muster vendor-key add acme.key.pub
		muster import acme.lic --new-project Office`), handOutKey)

	// inUse is a service with one counted use, and a backup of that.
	inUse   = all(on('a'), install(today), firstLicense, use, sudo("muster backup "+tuesday))
	restore = asPrinted("operate/backup", "## Restore\n")
)

const tuesday = "/backups/muster-tuesday.tar.zst"

// revisionFor is made on the first host, where the vendor's key is, and imported on another.
func revisionFor(uuids string, importer byte) step {
	return all(on('a'), sudo("./muster-vendor revise --key acme.key acme.lic -o next.lic "+uuids),
		on(importer), carry('a', "/home/op/next.lic"), sudo("muster import next.lic --yes"))
}

// use counts one use, on a new device.
var use = withoutSudo(`HOME=$(mktemp -d) muster use 1 --key key`)

// nightlyBackup runs the manual's line for cron.
func nightlyBackup(s *scene) error {
	_, line, _ := strings.Cut(s.blockAfter("operate/backup", "/etc/cron.d/muster"), " root ")
	return sudo("rm -f /backups/muster-2*\n" + strings.ReplaceAll(line, `\%`, "%"))(s)
}

// countsOn sees that a further use is counted, and is in the next backups.
func countsOn(before int) step {
	restored := `cd $(mktemp -d); muster restore /backups/muster-2*`
	return all(use, eventually(all(nightlyBackup, prints(restored, fmt.Sprintf(`1001/app +\d+ +%d `, before+1)))),
		asPrinted("operate/backup", "The server backs itself up"))
}

func setting(line string) step { return sudo("echo '" + line + "' >>/etc/muster/muster.yaml") }

func withoutSetting(name string) step {
	return sudo("sed -i '/^" + name + "/d' /etc/muster/muster.yaml")
}

func dropIn(lines string) step {
	const folder = "/etc/systemd/system/muster.service.d"
	return sudo("mkdir -p " + folder + "; printf '%s\\n' '[Service]' " + lines + " >" + folder + "/override.conf")
}

// dropInAsTold adds the lines that the refusal names.
func dropInAsTold(s *scene) error {
	return dropIn(strings.Join(regexp.MustCompile(`\b[A-Z]\w+=[-\w/]+`).FindAllString(s.refusal, -1), " "))(s)
}

// runAsTold runs the command that the refusal quotes.
func runAsTold(begin string) step {
	return func(s *scene) error {
		quoted := regexp.MustCompile(`"(` + begin + `[^"]*)"`).FindStringSubmatch(s.refusal)
		if quoted == nil {
			return fmt.Errorf("the refusal quotes no command that begins with %q", begin)
		}
		return sudo(quoted[1])(s)
	}
}

// join makes a host a node of the first host's cluster.
func join(letter byte, flags string) step {
	return all(on('a'), keep("INVITATION", `\S+$`, "muster cluster invite 2>/dev/null"), on(letter),
		asPrinted("operate/high-availability", "replace the empty server", "INVITATION", "INVITATION "+flags), on('a'))
}

func clusterSays(expression string) step {
	return eventually(prints("muster cluster status", expression))
}

var (
	initCluster = sudo("muster cluster init --address license-a:4809")
	threeNodes  = all(initCluster, on('b'), install(today), join('b', ""), on('c'), install(today), join('c', ""),
		clusterSays("one more node may fail"), on('b'), keepUUID("SECOND"), on('c'), keepUUID("THIRD"),
		revisionFor("--uuid FIRST --uuid SECOND --uuid THIRD", 'a'), handOutKey)
)

// recoverOn continues with one node.
func recoverOn(letter byte) step {
	return all(on(letter), asPrinted("operate/high-availability", "## Recover a cluster", "license-c", "license-"+string(letter)),
		clusterSays("node license-. serves devices"))
}

// eventually repeats a step until it succeeds.
func eventually(do step) step {
	return func(s *scene) (err error) {
		ctx, cancel := context.WithTimeout(s.t.Context(), 3*time.Minute)
		defer cancel()
		proof.Eventually(ctx, func() bool {
			err = do(s)
			return err == nil
		})
		return err
	}
}
