package operator

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/server"
	"muster/server/replica"
)

// client makes requests of a server's admin API.
type client = remote.Client

// program is the server that these commands talk to.
var program = remote.Program{
	Name: "muster", Env: "MUSTER", URLFile: admin.URLFile, TokenFile: admin.TokenFile, CertFile: admin.CertFile, CertPathFile: admin.CertPathFile,
	ServiceData: server.ServiceData, ServiceSettings: server.ServiceSettings, NoAPI: witness,
}

// witness says why a witness has no API.
func witness(data string) error {
	if replica.IsWitness(data) {
		return fmt.Errorf("%s belongs to the witness of a cluster, which has no API: run this command on one of its servers", data)
	}
	return nil
}

const apiPageRows = 500 // of a list that is read page by page

// call makes a request with a JSON body, none if in is nil, and reads the answer
// into out unless it is nil.
func (s *session) call(method, path string, in, out any) error {
	return s.Call(s.ctx, method, path, in, out)
}

// showAnswer makes a request and prints its answer: as it came with --json, else as render does.
func showAnswer[T any](s *session, method, path string, in any, render func(t *table, answer *T)) error {
	var answer T
	if err := s.call(method, path, in, &answer); err != nil {
		return err
	}
	return s.show(func(t *table) { render(t, &answer) })
}

// remove deletes something after a question, and prints a notice if that worked.
func (s *session) remove(question, path, format string, args ...any) error {
	if err := cli.Confirm(s.cmd, question); err != nil {
		return err
	}
	if err := s.call(http.MethodDelete, path, nil, nil); err != nil {
		return err
	}
	return s.done(format, args...)
}

// allPages reads a list page by page. add appends a page to what was read, and
// says where it ended. What --json prints is the whole.
func allPages[L any](s *session, list string, add func(all, page *L) uint32) (all *L, err error) {
	all = new(L)
	for next := uint32(0); ; {
		page := new(L)
		if err := s.call(http.MethodGet, fmt.Sprintf("%s&limit=%d&after=%d", remote.Path(list)+remote.Query(s.cmd.Flags(), "archived"), apiPageRows, next), nil, page); err != nil {
			return nil, err
		}
		first := next == 0
		if next = add(all, page); next == 0 {
			if !first {
				s.Raw, err = json.MarshalIndent(all, "", "  ")
				s.Raw = append(s.Raw, '\n')
			}
			return all, err
		}
	}
}

// post sends a text.
func (s *session) post(path string, text []byte, out any) error {
	return s.Send(s.ctx, http.MethodPost, path, "text/plain; charset=utf-8", text, out)
}

// printed prints an answer as it comes.
func (s *session) printed(path string) error {
	if err := s.call(http.MethodGet, path, nil, nil); err != nil {
		return err
	}
	_, err := s.out.Write(s.Raw)
	return err
}

// readInput reads a file or, for "-", the standard input, at most max bytes.
func (s *session) readInput(path string, max int64) ([]byte, error) {
	return input.FileOrStdin(path, s.in, max)
}

// readText is readInput for a text.
func (s *session) readText(path string, max int64) (string, error) {
	data, err := s.readInput(path, max)
	if err != nil {
		return "", err
	}
	text, err := input.Text(data)
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return text, err
}

// secretMax bounds a file with a password or secret, bytes.
const secretMax = 4 << 10

// readSecret reads a secret from a file, "-" for the standard input; nil for no file.
func (s *session) readSecret(path string) (*string, error) {
	if path == "" {
		return nil, nil
	}
	text, err := s.readText(path, secretMax)
	if err != nil {
		return nil, err
	}
	return new(strings.TrimRight(text, "\n")), nil
}

// newPassword asks for a new password twice, or reads a line where no person can be asked.
func (s *session) newPassword(prompt string) (string, error) {
	first, err := input.AskSecret(s.in, s.notice, prompt)
	if err != nil || first == "" || !input.IsTerminal(s.in) {
		return first, err
	}
	again, err := input.AskSecret(s.in, s.notice, "once more: ")
	if err == nil && again != first {
		err = remote.Usage("the two are not the same; nothing is changed")
	}
	return first, err
}

// readPassword reads the flag --password: a file, or - for the standard input. With --no-password, the flag is empty.
func (s *session) readPassword(path string) (*string, error) {
	var line string
	var err error
	switch path {
	case "":
		return &line, nil
	case "-":
		line, err = input.SecretLine(s.in)
	default:
		if err := input.CheckSecretFile("password", path, `give "--password -" and type it`); err != nil {
			return nil, remote.UsageError{Err: err}
		}
		line, err = input.SecretFile(path, secretMax)
	}
	if err != nil {
		return nil, fmt.Errorf("--password %s: %w", path, err)
	}
	if line == "" {
		return nil, remote.Usage("--password %s: the password is empty; write --no-password for none", path)
	}
	return &line, nil
}
