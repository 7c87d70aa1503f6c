package remedies

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"muster/activation/hostedtest"
	"muster/cmd/muster/program"
	"muster/license"
	"muster/license/issue"
	"muster/server"
)

// What the operator of a license server does, and the vendor who sends the license files.

const (
	usualTerms = "ItemId=app Product=" + hostedtest.Product +
		" ChargeWay=device-yearly Quota=1 Start=DAY-1 Expiry=DAY+800"
	floating  = "ChargeWay=concurrent-device OveruseBudget=0 "
	instances = "ChargeWay=concurrent-instance OveruseBudget=0 "
	scans     = "ChargeWay=scan Quota=10 Tolerance=0 "
)

// run runs a command line of muster.
func (s *scene) run(line string) (stdout, stderr string, err error) {
	var out, said strings.Builder
	args := append(s.expand(line), "--data", s.server.Config.Data)
	if program.Run(s.t.Context(), args, &out, &said) != program.ExitOK {
		err = errors.New(said.String())
	}
	if strings.Contains(said.String(), "To agree, add --yes") {
		return s.run(line + " --yes")
	}
	return strings.TrimSpace(out.String()), said.String(), err
}

func muster(line string) step {
	return func(s *scene) error {
		_, _, err := s.run(line)
		return err
	}
}

func edit(flags string) step { return muster("project edit PROJECT " + flags) }

func newPassword(s *scene) error {
	path := filepath.Join(s.t.TempDir(), "password")
	s.must(os.WriteFile(path, []byte("new\n"), 0o600))
	return edit("--password-grace 0s --password " + path)(s)
}

// warned is a command whose warning about seats counts as a refusal.
func warned(line string) step {
	return func(s *scene) error {
		stdout, stderr, err := s.run(line)
		s.must(err)
		warning := regexp.MustCompile(`.*warning: .*seat.*`).FindString(stdout + "\n" + stderr)
		if warning == "" {
			return nil
		}
		return errors.New(warning)
	}
}

// shows is a command whose output has to match an expression.
func shows(line, expression string) step {
	return func(s *scene) error {
		stdout, _, err := s.run(line)
		if err == nil && !regexp.MustCompile(strings.Join(s.expand(expression), " ")).MatchString(stdout) {
			return fmt.Errorf("no %q in: %s", expression, stdout)
		}
		return err
	}
}

// handOut starts the application with the license key or the device license that a command prints.
func handOut(line string) step {
	return func(s *scene) error {
		key, _, err := s.run(line)
		if err != nil {
			return err
		}
		s.options.LicenseKey = key
		return restart(s)
	}
}

var (
	currentKey = handOut("key PROJECT")
	freeOther  = muster("device free-seat OTHER ITEM")
	labProject = muster("project create --name Lab --suffix lab --items ITEM")
)

func labReserves(n int) step { return muster(fmt.Sprint("project edit 2001-lab --reserve ITEM=", n)) }

func restartServer(change func(*server.Config)) step {
	return func(s *scene) error {
		s.must(s.server.Stop())
		change(&s.server.Config)
		return s.server.Start()
	}
}

// terms reads a text such as "Quota=2 Borrow=7d". The last value of a name counts.
func (s *scene) terms(text string) map[string]string {
	terms := map[string]string{}
	for _, term := range s.expand(text) {
		name, value, _ := strings.Cut(term, "=")
		terms[name] = value
	}
	return terms
}

func (s *scene) fields(text string) (list []license.Field) {
	for name, value := range s.terms(text) {
		list = append(list, license.Field{Name: name, Value: value})
	}
	return list
}

// buy imports the first license, which makes the project.
func buy(terms string) step {
	return func(s *scene) error {
		s.file = s.issue("1001", terms)
		stdout, stderr, err := s.run("import FILE --trust " + s.vendor.SigningKey.Public().ID)
		s.names["PROJECT"] = regexp.MustCompile(`2001-\d+`).FindString(stdout + stderr)
		return err
	}
}

// buyAnother imports license 1002 into the project.
func buyAnother(terms string) step {
	return all(sendAnother(terms), muster("import FILE --project PROJECT"))
}

func sendAnother(terms string) step {
	return func(s *scene) error {
		s.issue("1002", terms)
		return nil
	}
}

func (s *scene) issue(id, terms string) *license.File {
	var status struct{ UUID license.UUID }
	s.must(s.server.Call("GET", "server", nil, &status))
	header, now := s.fields("OrganizationID=2001 LicenseId="+id), s.vendor.Now().Unix()
	file, err := issue.Draft(issue.Single(header, s.fields(usualTerms+" "+terms), now), now)
	s.must(err)
	file, err = license.Activate(file, []license.UUID{status.UUID}, now)
	s.must(err)
	s.send(file)
	return file
}

// revise imports the next revision of the first license.
func revise(terms string) step { return all(sendRevision(terms), muster("import FILE --yes")) }

func sendRevision(terms string) step {
	return func(s *scene) (err error) {
		s.file, err = issue.Revise(s.file, issue.Revision{Terms: s.fields(terms)}, s.vendor.Now().Unix())
		s.must(err)
		s.send(s.file)
		return nil
	}
}

// send gives the operator a signed license as FILE.
func (s *scene) send(file *license.File) {
	text, err := file.Sign(s.vendor.SigningKey)
	s.must(err)
	s.write("FILE", text)
}

func (s *scene) write(name string, text []byte) {
	s.names[name] = filepath.Join(s.vendor.Dir, name)
	s.must(os.WriteFile(s.names[name], text, 0o600))
}
