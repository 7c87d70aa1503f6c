package remote

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"muster/internal/input"
	"muster/internal/owner"
)

// systemd is there where systemd runs the services.
var systemd = "/run/systemd/system"

// Service is a program's installed service. Its unit and its user have the program's name.
type Service struct {
	Data string // its data directory, which need not exist

	name      string
	settings  string // its file of settings, if that decides Data
	standard  string // the data directory of a default installation
	installed bool   // systemd knows it
}

// Service finds the data directory of the installed service as the server does: by its flag, its variable, or its
// settings. A user who may not read the settings gets the default.
func (p *Program) Service() Service {
	unit := showUnit(p.Name)
	s := Service{name: p.Name, standard: p.ServiceData, installed: strings.Contains(unit, "argv[]=")}
	s.Data = cmp.Or(pathAfter(` --data[ =]`, unit), pathAfter(`[ ="]`+p.Env+`_DATA=`, unit))
	if s.Data == "" {
		s.settings = cmp.Or(pathAfter(` --config[ =]`, unit), p.ServiceSettings)
		s.Data = cmp.Or(dataSetting(s.settings), p.ServiceData)
	}
	return s
}

// showUnit returns the command line and the variables of a service with its drop-ins, or "" if there is none.
func showUnit(name string) string {
	if !Exists(systemd) {
		return ""
	}
	out, _ := exec.Command("systemctl", "show", "--property=ExecStart,Environment", name+".service").Output()
	return string(out)
}

// pathAfter finds an absolute path behind a pattern. systemctl prints arguments without quotes, so a path ends
// before the next flag, field or variable.
func pathAfter(pattern, text string) string {
	found := regexp.MustCompile(`(?m)` + pattern + `(/.*?)(?: -| ;| ?"| \w+=|$)`).FindStringSubmatch(text)
	if found == nil {
		return ""
	}
	return found[1]
}

// dataSetting is the setting "data" of a file, or "" if it can't be read.
func dataSetting(file string) string {
	text, err := input.File(file, input.SettingsMax)
	if err != nil {
		return ""
	}
	settings, _ := input.Settings(text) // the server reports a faulty file
	for _, s := range settings {
		if s.Name == "data" && s.Err == nil && len(s.Values) == 1 {
			return input.Path(s.Values[0])
		}
	}
	return ""
}

// Uses says whether a directory is the service's, by any of its names.
func (s Service) Uses(data string) bool {
	a, errA := os.Stat(data)
	b, errB := os.Stat(s.Data)
	return data == s.Data || errA == nil && errB == nil && os.SameFile(a, b)
}

// OrExisting returns a default data directory, or the service's if only that one exists.
func (s Service) OrExisting(data string) string {
	if !Exists(data) && Exists(s.Data) {
		return s.Data
	}
	return data
}

// mayWrite says whether a directory is the service's or inside it, where the service's sandbox lets it write.
func (s Service) mayWrite(data string) bool {
	parent := filepath.Dir(data)
	return s.Uses(data) || s.Uses(parent) || data == s.standard || parent == s.standard
}

// Adopt gives a data directory that root has just made in the service's place to the service's user. It returns how
// to start a server on the directory.
func (s Service) Adopt(data string) (advice string, err error) {
	whole, err := filepath.Abs(data)
	if err != nil {
		return "", err
	}
	if s.mayWrite(whole) {
		if err := owner.HandToUser(whole, s.name); err != nil {
			return "", fmt.Errorf("%s can't be given to the user %s: %w", data, s.name, err)
		}
	}
	return s.startAdvice(data, whole), nil
}

func (s Service) startAdvice(data, whole string) string {
	byHand := fmt.Sprintf(`start it with "%s serve --data %s"`, s.name, data)
	asService := fmt.Sprintf(`start it with "systemctl start %s"`, s.name)
	switch {
	case os.Getpid() == 1:
		return "start the server's container"
	case !s.installed:
		return byHand
	case s.Uses(whole):
		return asService
	case s.mayWrite(whole) && s.settings != "":
		return fmt.Sprintf(`the service uses %s, so set "data: %s" in %s, and %s`, s.Data, whole, s.settings, asService)
	}
	return fmt.Sprintf("%s. The installed service does not use this directory, but %s", byHand, s.Data)
}

// serviceDown says how the installed service is looked at, "" where the server is started by hand.
func (p *Program) serviceDown(data string) string {
	if !Exists(systemd) || !p.Service().Uses(data) {
		return ""
	}
	return fmt.Sprintf(`the service does not run, or is starting still: "systemctl status %s" shows its state, `+
		`and "journalctl -u %[1]s" why. If it runs with another directory than %s, give --data`, p.Name, data)
}
