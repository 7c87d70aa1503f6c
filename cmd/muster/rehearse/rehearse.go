// Package rehearse is the command "muster rehearse": a throwaway server for a developer, see [Command] [TOOL-4].
//
// The server runs in this process, and is a real one. Each step imports a new signed revision of one license, or
// closes the server. Grants last for seconds, so that no stored grant hides a step.
//
// # Files
//
//   - rehearse.go: the flags, and the loop that reads steps
//   - steps.go: what each step does and says
//   - stage.go: the server; terms.go: its license
package rehearse

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster/internal/input"
	"muster/internal/remote"
	"muster/license/issue"
)

// options are the flags.
type options struct {
	product, model, chargeWay string
	modules                   []string
	quota                     uint64
	grant                     time.Duration
	listen, http              string
}

// Command makes the command.
func Command() *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "rehearse",
		Short: "Test your application against a throwaway server: expiry, a full quota, an outage",
		Long: "Start a throwaway server with a new vendor key and a license, and print your application's two keys.\n" +
			"Then type a step, and see what your application tells its user. The steps work in any order:\n\n" +
			stepList() + "\nScripts write the steps to the standard input. If that is closed, the server keeps serving.",
		Example: "  muster rehearse\n  muster rehearse --product CAD --model floating --quota 2",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGHUP) // the terminal was closed
			defer stop()
			// A write to a closed pipe would kill this process, and leave its directory behind.
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
			if err := o.run(ctx, cmd.InOrStdin(), cmd.OutOrStdout()); ctx.Err() == nil {
				return err
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.product, "product", "Reader", "product code of the license")
	f.StringSliceVar(&o.modules, "modules", nil,
		"modules of the license; only listed ones are counted separately (default: all are allowed)")
	f.StringVar(&o.model, "model", "", "license model: "+issue.ModelNames())
	f.StringVar(&o.chargeWay, "charge-way", "", "what the quota counts (default: that of the model, or else scan)")
	f.Uint64Var(&o.quota, "quota", 0, "uses or seats of the license (default: 10000 uses, or 10 seats)")
	f.DurationVar(&o.grant, "grant", 20*time.Second,
		"how long a grant lasts: the application works offline for so long, and sees each step within that time")
	f.StringVar(&o.listen, "listen", "", "host:port for devices (default: a free port of 127.0.0.1)")
	f.StringVar(&o.http, "http", "", "host:port for web pages and Node (default: a free port of 127.0.0.1)")
	return cmd
}

// rehearsal is one run.
type rehearsal struct {
	*stage
	out io.Writer
	// settled fires when the grants from before the last step are over. It is nil if no step waits for that.
	settled <-chan time.Time
}

func (o *options) run(ctx context.Context, in io.Reader, out io.Writer) (err error) {
	terms, err := o.terms()
	if err != nil {
		return remote.UsageError{Err: err}
	}
	dir, err := os.MkdirTemp("", "muster-rehearsal-")
	if err != nil {
		return fmt.Errorf("no directory for the rehearsal's data: %w", err)
	}
	defer os.RemoveAll(dir)
	s, err := newStage(dir, terms, o.listen, o.http)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	r := &rehearsal{stage: s, out: out}
	if err := r.begin(ctx); err != nil {
		return err
	}
	return r.follow(ctx, readLines(ctx, in))
}

// begin starts the server, and prints what the developer needs.
func (r *rehearsal) begin(ctx context.Context) error {
	if err := r.revise(ctx, nil); err != nil {
		return err
	}
	key, err := r.licenseKey(ctx)
	if err != nil {
		return err
	}
	link, password, err := r.login(ctx)
	if err != nil {
		return err
	}
	r.say("license key   %s", key)
	r.say("vendor key    %s", r.vendorKey())
	r.say("license       %s", r.terms)
	r.say("portal        %s", link)
	r.say("account       %s, password %s", account, password)
	r.say("ready; type %s", strings.Join(stepNames(), ", "))
	return nil
}

// follow takes steps until one is quit, or ctx ends.
func (r *rehearsal) follow(ctx context.Context, lines <-chan string) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.settled:
			r.say("All earlier grants are over now.")
		case line := <-lines:
			word := strings.ToLower(strings.TrimSpace(line))
			if word == quit {
				return nil
			}
			if err := r.take(ctx, word); err != nil {
				return fmt.Errorf("the step %s failed: %w", word, err)
			}
		}
	}
}

// readLines passes on the lines of the input. At a terminal, the end of the input (Ctrl-D) means quit.
func readLines(ctx context.Context, in io.Reader) <-chan string {
	lines := make(chan string)
	pass := func(line string) {
		select {
		case lines <- line:
		case <-ctx.Done():
		}
	}
	go func() {
		for scanner := bufio.NewScanner(in); scanner.Scan(); {
			pass(scanner.Text())
		}
		if input.IsTerminal(in) {
			pass(quit)
		}
	}()
	return lines
}

func (r *rehearsal) say(format string, args ...any) { fmt.Fprintf(r.out, format+"\n", args...) }
