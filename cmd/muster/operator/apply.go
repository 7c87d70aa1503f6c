package operator

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/web"
	"muster/internal/words"
)

// ErrDiffers ends a dry run that has found a difference. The command has printed all there is to say.
var ErrDiffers = errors.New("the server differs from the file")

const exportHeader = `# The projects and alerts of a muster server, for "muster apply".
# Secrets are left out, and stay as they are.
# To set one, write "password: {file: PATH}" or "password: {env: VARIABLE}".
`

func (a *connection) exportCommand() *cobra.Command {
	export := func(s *session, _ []string) error {
		if err := s.call(http.MethodGet, remote.Path("configuration"), nil, nil); err != nil {
			return err
		}
		if s.json {
			return cli.PrintAnswer(s.cmd, s.Raw)
		}
		text, err := input.JSONToYAML(s.Raw)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(s.out, "%s%s", exportHeader, text)
		return err
	}
	return a.command("export", `Print the projects and alerts as a file for "muster apply"`, cobra.NoArgs, export)
}

func (a *connection) applyCommand() *cobra.Command {
	var dryRun, prune bool
	apply := func(s *session, args []string) error {
		file, err := s.readConfiguration(args[0])
		if err != nil {
			return err
		}
		file.query = url.Values{"prune": {strconv.FormatBool(prune)}}
		if dryRun {
			return file.dryRun()
		}
		return file.apply()
	}
	cmd := a.command("apply FILE", "Make the projects and alerts equal to a YAML file", cobra.ExactArgs(1), apply)
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show the difference; the exit code is 6 if there is one")
	cmd.Flags().BoolVar(&prune, "prune", false,
		"remove the projects and alert settings that the file lacks; a project that devices have used is archived")
	return cli.Asks(cmd, "before it removes something, changes a password or deletes labels")
}

// configurationFile is a file for "muster apply" that has been read.
type configurationFile struct {
	*session
	path     string
	document input.Document
	content  any
	query    url.Values
}

func (s *session) readConfiguration(path string) (*configurationFile, error) {
	data, err := s.readInput(path, admin.ConfigurationMax)
	if err != nil {
		return nil, err
	}
	f := &configurationFile{session: s, path: path}
	f.document = input.Document{Secrets: []string{"password", "secret"}, Resolve: f.resolve}
	if f.content, err = f.document.Read(data, reflect.TypeFor[admin.Configuration]()); err != nil {
		return nil, f.fault(err)
	}
	f.WaitFor(applyTimeout)
	return f, nil
}

// applyTimeout allows for the upload of the largest file.
const applyTimeout = 5 * time.Minute

func (f *configurationFile) fault(err error) error {
	return fmt.Errorf("nothing was changed; %s: %w", f.path, err)
}

// resolve reads the text of a reference. A path is relative to the folder of the configuration.
func (f *configurationFile) resolve(kind, name string, secret bool) (text string, err error) {
	path := name
	if !filepath.IsAbs(name) {
		path = filepath.Join(filepath.Dir(f.path), name)
	}
	switch {
	case kind == "env":
		text, err = input.Secret([]byte(os.Getenv(name)))
	case kind != "file":
		return "", fmt.Errorf("%q is no kind of reference; write {file: PATH} or {env: VARIABLE}, "+
			"or put the text in quotes", kind)
	case secret:
		text, err = input.SecretFile(path, secretMax)
	default:
		text, err = input.TextFile(path, input.PEMMax)
		text = strings.TrimSpace(text)
	}
	if err == nil && text == "" {
		err = fmt.Errorf("{%s: %s} is empty or not set; give it a value, or remove the line", kind, name)
	}
	return text, err
}

// send makes a request with the file. A refusal of one of its fields gets the line.
func (f *configurationFile) send(method string, path ...string) (result admin.ConfigurationResult, err error) {
	err = f.call(method, remote.Path(path...)+"?"+f.query.Encode(), f.content, &result)
	p, isRefusal := errors.AsType[*web.Problem](err)
	if !isRefusal || p.Field == "" {
		return result, err
	}
	isMeant := func(value string) bool { return value == p.Item || strings.Contains(p.Detail, strconv.Quote(value)) }
	return result, f.fault(&input.LineError{Line: f.document.Line(p.Field, isMeant), Err: err})
}

func (f *configurationFile) dryRun() error {
	result, err := f.send(http.MethodPost, "configuration", "preview")
	if err != nil {
		return err
	}
	if err := f.report(&result, true); err != nil || len(result.Changes) == 0 {
		return err
	}
	return ErrDiffers
}

func (f *configurationFile) apply() error {
	if err := cli.ConfirmWith(f.cmd, f.question); err != nil {
		return err
	}
	result, err := f.send(http.MethodPut, "configuration")
	if err != nil {
		return err
	}
	return f.report(&result, false)
}

// question lists the losses, and binds the edit to them.
func (f *configurationFile) question() (string, error) {
	result, err := f.send(http.MethodPost, "configuration", "preview")
	f.query.Set("losses", result.Losses)
	var lines []string
	for _, change := range result.Changes {
		if len(change.Losses) > 0 {
			lines = append(lines, "- "+subjectOf(&change)+": "+strings.Join(change.Losses, " "))
		}
	}
	if lines == nil {
		return "", err
	}
	return strings.Join(lines, "\n") + "\nApply " + f.path + "?", nil
}

// undeclaredNamed is how many of the things that a file lacks are named.
const undeclaredNamed = 10

func (f *configurationFile) report(result *admin.ConfigurationResult, dryRun bool) error {
	f.notices(result.Warnings)
	if lacking := result.Undeclared; len(lacking) > 0 {
		if more := len(lacking) - undeclaredNamed; more > 1 {
			lacking = append(lacking[:undeclaredNamed], words.Number(uint64(more))+" more")
		}
		f.lines([]string{"not in the file, and kept without --prune: " + words.Joined(lacking, "and")})
	}
	return f.show(func(t *table) {
		showChanges(t, result.Changes, dryRun)
		switch count := words.Plural(len(result.Changes), "change", "changes"); {
		case len(result.Changes) == 0:
			t.line("no changes")
		case dryRun:
			t.line("%s would be made", count)
		default:
			t.line("%s made", count)
		}
	})
}
