package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"muster/internal/files"
	"muster/internal/input"
	"muster/license"
	"muster/license/issue"
)

// The quota of a draft goes to servers or to single devices, never to both. Two files beside the draft keep track:
// the register of device licenses, and a note. The note is a file of its own because released tools read the register.

// draftNote says where the quota of a draft went, if not into the register beside it.
type draftNote struct {
	Activated bool   `json:"activated,omitempty"`
	Register  string `json:"register,omitempty"` // the absolute path that --register named

	path, usualRegister string
}

// readNote is empty if the draft at a path has none yet.
func readNote(draft string, f *license.File) (draftNote, error) {
	base := filepath.Join(filepath.Dir(draft), f.LicenseID)
	note := draftNote{path: base + ".issued.json", usualRegister: base + ".devices.json"}
	err := readKept("note", note.path, &note)
	return note, err
}

func (n draftNote) register() string { return cmp.Or(n.Register, n.usualRegister) }

// createRegister puts an empty register beside a new draft, so that a missing one shows that the draft was moved.
func (p *program) createRegister(draft string, f *license.File) {
	if !slices.ContainsFunc(f.Items, license.Item.HasDeviceLicenses) {
		return
	}
	note, err := readNote(draft, f)
	if err == nil && isMissing(note.usualRegister) {
		err = writeKept(note.usualRegister, issue.Register{})
	}
	if err != nil {
		fmt.Fprintf(p.stderr, "Warning: %v. The first device license of this draft needs --new-register.\n", err)
	}
}

// checkHasRegister refuses a draft without a register, which may have used up its quota in another folder. given is the
// register that is to be used.
func (n draftNote) checkHasRegister(given string) error {
	if isMissing(given) && isMissing(n.register()) {
		return fmt.Errorf("the register %s is missing, so the earlier device licenses are not known: put it there, "+
			"or name it with --register; if the draft has no device licenses yet, add --new-register", given)
	}
	return nil
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// checkNoDevices refuses to give a server the quota of a draft that has device licenses.
func (n draftNote) checkNoDevices(draft string) error {
	register, err := readRegister(n.usualRegister)
	if err == nil && (len(register) > 0 || n.Register != "") {
		err = fmt.Errorf("%s has device licenses (%s), so a server would get its quota a second time; "+
			"make another draft for the server", draft, n.register())
	}
	return err
}

// checkRegister refuses a new device license if a server has the quota, or if the register lacks earlier licenses.
func (n draftNote) checkRegister(given issue.Register) error {
	if n.Activated {
		return fmt.Errorf("the draft was activated, so a server has its quota: issue the device license there, or make "+
			"another draft; if nobody got the activated file, delete %s", n.path)
	}
	known, err := readRegister(n.register())
	if err == nil && (len(given) < len(known) || len(given) == 0 && n.Register != "") {
		err = fmt.Errorf("the device licenses of the draft are in %s; name that file with --register", n.register())
	}
	return err
}

// noteRegister remembers a register that does not lie beside the draft.
func (p *program) noteRegister(n draftNote, path string) {
	absolute, err := filepath.Abs(path)
	known, _ := filepath.Abs(n.register())
	if err == nil && absolute != known {
		n.Register = absolute
		p.keepNote(n)
	}
}

// keepNote only warns if it fails: a draft may lie in a read-only folder.
func (p *program) keepNote(n draftNote) {
	if err := writeKept(n.path, n); err != nil {
		fmt.Fprintf(p.stderr, "Warning: %v. Take care that this draft does not go to both servers and devices.\n", err)
	}
}

// readRegister is empty if there is no such file yet.
func readRegister(path string) (register issue.Register, err error) {
	if err := readKept("register", path, &register); err != nil {
		return nil, err
	}
	if err := register.Check(); err != nil {
		return nil, errDamaged("register", path, err)
	}
	return register, nil
}

// readKept reads a JSON file, if it exists.
func readKept(what, path string, into any) error {
	if isMissing(path) {
		return nil
	}
	text, err := input.TextFile(path, inputMax)
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(text), into); err != nil {
		return errDamaged(what, path, err)
	}
	return nil
}

func errDamaged(what, path string, err error) error {
	return fmt.Errorf("%s %s is damaged: %w; put back a copy of it", what, path, err)
}

func writeKept(path string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return files.Replace(files.OS{}, path, append(text, '\n'))
}
