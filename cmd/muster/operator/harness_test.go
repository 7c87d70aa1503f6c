package operator

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"muster/internal/cli"
	"muster/internal/remote"
)

// run executes a command line; out is its standard output.
func run(t *testing.T, args ...string) (out string, err error) {
	t.Helper()
	out, _, err = runBoth(t, args...)
	return out, err
}

// runBoth returns also what the command prints beside its output.
func runBoth(t *testing.T, args ...string) (out, beside string, err error) {
	t.Helper()
	root := &cobra.Command{Use: "muster", SilenceUsage: true, SilenceErrors: true}
	AddCommands(root)
	cli.Finish(root, nil)
	var stdout, stderr bytes.Buffer
	root.SetIn(strings.NewReader(""))
	root.SetOut(&stdout)
	root.SetErr(&stderr)
	_, err = cli.Execute(t.Context(), root, args)
	return stdout.String(), stderr.String(), err
}

// fails executes a command line that must end with an error which has the words,
// and which is a mistake in the command line or not.
func fails(t *testing.T, usage bool, words string, args ...string) {
	t.Helper()
	out, err := run(t, args...)
	if err == nil || !strings.Contains(err.Error(), words) || errors.As(err, &remote.UsageError{}) != usage || out != "" {
		t.Errorf("muster %q: %v (usage error: %v), want %q (usage error: %v); output %q", args, err, errors.As(err, &remote.UsageError{}), words, usage, out)
	}
}
