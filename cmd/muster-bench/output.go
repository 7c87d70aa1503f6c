package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"

	"github.com/spf13/pflag"

	"muster/bench/lab"
)

// output are the flags for where a report goes.
type output struct{ json, html string }

func (o *output) flags(f *pflag.FlagSet) {
	f.StringVar(&o.json, "json", "", "write the report to this JSON file, for muster-bench diff")
	f.StringVar(&o.html, "html", "", "write the report to this HTML file, with charts")
}

// reportStart finds a report of either kind by its first bytes.
var reportStart = regexp.MustCompile(`^\{\s*"command":|<title>muster-bench `)

// checkFiles refuses to replace a file other than an earlier report. Call it before the measurement.
func (o *output) checkFiles() error {
	for _, path := range []string{o.json, o.html} {
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() || info.Size() == 0 { // such as /dev/stdout, or a file of mktemp
			continue
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		start, err := io.ReadAll(io.LimitReader(f, 1<<10))
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		if !reportStart.Match(start) {
			return fmt.Errorf("%s exists and is no report of muster-bench; name another file", path)
		}
	}
	return nil
}

// write prints a report and writes it where it is wanted.
func (p *program) write(r *lab.Report, o *output) error {
	fmt.Fprintln(p.out)
	r.Print(p.out)
	if o.json != "" {
		if err := r.WriteFile(o.json); err != nil {
			return err
		}
	}
	if o.html == "" {
		return nil
	}
	f, err := os.Create(o.html)
	if err != nil {
		return err
	}
	return errors.Join(r.WritePage(f), f.Close())
}
