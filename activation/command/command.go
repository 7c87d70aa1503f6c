// Package command is the part of muster-vendor's command line that talks to a running
// activation server: a verb for each route that people need outside of the portal.
//
// Verbs are a table, see verbs.go: each names its route, its flags and the columns of its
// output. [Add] makes commands of them. What is refused, the server refuses, and its own
// sentence is what the person reads.
package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/activation"
	"muster/activation/api"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/outbound"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/web"
)

// Server is the one that these commands talk to.
var Server = remote.Program{Name: "muster-vendor", Env: "MUSTER_VENDOR", URLFile: activation.URLFile, TokenFile: activation.TokenFile, CertFile: activation.CertFile, CertPathFile: activation.CertPathFile, ServiceData: serviceData}

// serviceData is the data directory of the service that docs/sell/activation-server.md sets up.
const serviceData = "/var/lib/muster-vendor"

// DataDefault is the data directory unless another one is named.
const DataDefault = "./muster-vendor-data"

// connection is which server a command talks to: flags that all verbs have.
type connection struct {
	remote.Flags
	json  bool
	trust remote.TrustFlags
}

// verb is a command that makes one request.
type verb struct {
	use, short   string        // use has the arguments, which fill the gaps of path
	method, path string        // below /api/v1
	fields       []field       // flags for the body
	query        []string      // flags for the query
	toggle       *field        // a flag that is true or missing in the query; nil for none
	argument     string        // field of the body that gets the last argument; "" for none
	wait         time.Duration // for the answer; 0: the usual time
	alone        string        // field of the answer that the flag --FIELD-only prints; "" for none
	rows         string        // field of the answer with a list
	columns      []string      // fields that are shown of each row; of an object all are
	optional     []string      // of the columns, those that a narrow terminal leaves out, the least useful first
	others       string        // field with a second list, which is shown if it has rows
	otherColumns []string
	text         bool   // the answer is no JSON
	portalPath   string // field of the answer with a path of the portal: its whole address is all that is printed
	upload       string // describes the flag --file, whose file is the body; "" for none
	trust        bool   // it has the flags of [remote.TrustFlags]
	// changes is where the object stands already: what no flag names stays as it is there. Of a list, key is
	// the field with its name; "" is for a single object.
	changes, key string
	// clears are the flags that --clear takes. With changes, it takes each optional text and list.
	clears []string
	// removed is for [cli.ExplainRemoved].
	removed map[string]string
	// outdated removes the old object's fields that conflict with the flags; nil removes nothing.
	outdated func(before, object map[string]any)
	// check refuses what the server would do, and the person did not mean; nil checks nothing.
	check func(ctx context.Context, client *remote.Client, object map[string]any) error
	// asks is the question that needs consent; nil for a verb that does no lasting harm.
	asks question
	// table prints an answer that has lists within lists; nil prints rows or an object.
	table func(w *terminal.Table, answer []byte) error
	// note returns lines for the standard error about the answer to a request; nil has none.
	note func(object map[string]any, answer []byte) string
}

// licenseGroup has the commands for sold licenses. Scripts also call it "entitlement", as the API does.
const licenseGroup = "license"

// group is a command that only holds others.
type group struct {
	use, short string
	verbs      []verb
}

// Add adds the commands to a root command. began is called when the command line of one was
// right so far.
func Add(root *cobra.Command, began func()) {
	for _, g := range groups {
		parent := cli.Parent(g.use, g.short)
		if g.use == licenseGroup {
			parent.Aliases = []string{"entitlement"}
		}
		for i := range g.verbs {
			parent.AddCommand(g.verbs[i].command(g.use, began))
		}
		if what, ok := tables[g.use]; ok {
			parent.AddCommand(importCommand(g.use, what, began))
		}
		root.AddCommand(parent)
	}
	for _, v := range single {
		c := v.command("", began)
		if v.method == http.MethodGet && v.rows != "" { // "audit list", as in muster
			v.use = "list"
			list := v.command("", began)
			list.Hidden = true
			c.AddCommand(list)
		}
		root.AddCommand(c)
	}
}

func (v *verb) command(group string, began func()) *cobra.Command {
	a := &connection{}
	c := &cobra.Command{Use: v.use, Short: v.short, Args: cobra.ExactArgs(len(strings.Fields(v.use)) - 1)}
	c.RunE = func(c *cobra.Command, args []string) error {
		began()
		return v.run(c, a, args)
	}
	for _, f := range v.fields {
		f.add(c.Flags())
		if v.mayClear(f) {
			input.Clearable.Set(c.Flags(), f.flag)
		}
	}
	for _, name := range v.query {
		c.Flags().String(name, "", queryUsage[name])
	}
	f := c.Flags()
	if v.trust {
		a.trust.Add(f)
	}
	if v.upload != "" {
		f.String("file", "", v.upload)
	}
	if v.toggle != nil {
		v.toggle.add(f)
	}
	if v.alone != "" {
		f.Bool(v.alone+"-only", false, "print only the "+v.alone+", as for a file or a script")
	}
	a.addFlags(f)
	a.complete(c, group)
	cli.ExplainRemoved(c, v.removed)
	if v.method == http.MethodPut && strings.Contains(v.path, "%s") {
		cli.NamesNew(c)
	}
	if v.asks != nil {
		cli.Asks(c, "first")
	}
	return c
}

// mayClear reports whether --clear removes the stored value of a field.
func (v *verb) mayClear(f field) bool {
	return slices.Contains(v.clears, f.flag) || v.changes != "" && (f.kind == text || f.kind == list) && !f.isRequired()
}

func (a *connection) connect(c *cobra.Command) (*remote.Client, error) {
	return cli.Connect(c, &Server, a.Flags)
}

func (a *connection) addFlags(f *pflag.FlagSet) {
	a.Flags.Add(f, &Server, "the staff's port", DataDefault)
	f.BoolVar(&a.json, "json", false, "print the server's answer as JSON")
}

// run makes the request and prints the answer.
func (v *verb) run(c *cobra.Command, a *connection, args []string) error {
	object, err := v.object(c, a)
	if err != nil {
		return err
	}
	if v.argument != "" {
		object[v.argument], args = args[len(args)-1], args[:len(args)-1]
	}
	client, err := a.connect(c)
	if err != nil {
		return err
	}
	var kept []string
	if v.changes != "" {
		if kept, err = v.keep(c, a, client, args, object); err != nil {
			return err
		}
	}
	if v.check != nil {
		if err := v.check(c.Context(), client, object); err != nil {
			return err
		}
	}
	if err := (&request{verb: v, cmd: c, client: client, args: args, object: object}).confirm(); err != nil {
		return v.withFlag(c, err)
	}
	notice := terminal.Wrapping(c.ErrOrStderr())
	if err := v.send(c, client, v.pathFor(c, args), object); err != nil {
		return v.withFlag(c, err)
	}
	for _, line := range append(v.doubts(c), kept...) {
		fmt.Fprintln(notice, line)
	}
	if v.note != nil {
		fmt.Fprint(notice, v.note(object, client.Raw))
	}
	return v.show(c, a, client)
}

func (v *verb) pathFor(c *cobra.Command, args []string) string {
	escaped := make([]any, len(args))
	for i := range args {
		escaped[i] = url.PathEscape(args[i])
	}
	path := "/api/v1/" + fmt.Sprintf(v.path, escaped...)
	if v.toggle != nil && isOn(c, v.toggle.flag) {
		return path + "?" + v.toggle.name + "=true"
	}
	return path + strings.TrimSuffix(remote.Query(c.Flags(), v.query...), "?")
}

func isOn(c *cobra.Command, flag string) bool { return c.Flag(flag).Value.String() == "true" }

// show prints the answer in the form that was asked for.
func (v *verb) show(c *cobra.Command, a *connection, client *remote.Client) error {
	switch {
	case v.text: // also with --json: scripts give it to every command, and save this output as a file
		_, err := c.OutOrStdout().Write(client.Raw)
		return err
	case a.json:
		return cli.PrintAnswer(c, client.Raw)
	case v.portalPath != "":
		return printField(c, client.Base+"/", v.portalPath, client.Raw)
	case v.alone != "" && isOn(c, v.alone+"-only"):
		return printField(c, "", v.alone, client.Raw)
	}
	return v.print(terminal.NewTable(c.OutOrStdout()), client.Raw)
}

func (v *verb) send(c *cobra.Command, client *remote.Client, path string, object map[string]any) error {
	if v.wait != 0 {
		client.WaitFor(v.wait)
	}
	switch {
	case v.upload != "" && !c.Flags().Changed("file"):
		return remote.Usage("name the file with --file")
	case v.upload != "":
		data, err := input.File(c.Flag("file").Value.String(), textMax)
		if err != nil {
			return err
		}
		return client.Send(c.Context(), v.method, path, http.DetectContentType(data), data, nil)
	case object == nil: // it would be sent as null
		return client.Call(c.Context(), v.method, path, nil, nil)
	}
	return client.Call(c.Context(), v.method, path, object, nil)
}

// withFlag names the flag for a field that the server misses.
func (v *verb) withFlag(c *cobra.Command, err error) error {
	problem := (*web.Problem)(nil)
	if !errors.As(err, &problem) {
		return err
	}
	i := slices.IndexFunc(v.fields, func(f field) bool { return f.name == problem.Field && f.kind != secret })
	if i < 0 || c.Flags().Changed(v.fields[i].flag) {
		return err
	}
	return fmt.Errorf("%w; the flag for it is --%s", err, v.fields[i].flag)
}

// sameCustomer refuses an entitlement for an organization that has another name than the one
// given: one of the two is wrong.
func sameCustomer(ctx context.Context, client *remote.Client, object map[string]any) error {
	given, _ := object["customer"].(map[string]any)
	organization, _ := given["organization"].(string)
	name, _ := given["name"].(string)
	if organization == "" || name == "" {
		return nil
	}
	var known api.Customer
	err := client.Call(ctx, http.MethodGet, remote.Path("customers", organization), nil, &known)
	if p := (*web.Problem)(nil); errors.As(err, &p) && p.Status == http.StatusNotFound {
		return nil // a new one
	}
	if err == nil && known.Name != name {
		err = remote.Usage("the customer %s is called %q, not %q: leave --name out, or correct --organization; nothing was made", organization, known.Name, name)
	}
	return err
}

// noteSold says that an order was sold before.
func noteSold(_ map[string]any, answer []byte) string {
	var made api.Entitlement
	if json.Unmarshal(answer, &made) != nil || !made.Repeated {
		return ""
	}
	return "Note: this order was sold before, so nothing was made. To sell one more, give --line or another --order.\n"
}

// doubts warns of single names that look like several.
func (v *verb) doubts(c *cobra.Command) (warnings []string) {
	for _, f := range v.fields {
		if f.kind == list {
			for _, text := range remote.Several(c.Flags(), f.flag) {
				warnings = append(warnings, "warning: "+text)
			}
		}
	}
	return warnings
}

// keep adds what an object has already and no flag names. It returns a line for each value that the person may want to
// remove.
func (v *verb) keep(c *cobra.Command, a *connection, client *remote.Client, args []string, object map[string]any) (kept []string, err error) {
	var answer map[string]json.RawMessage
	if err := client.Call(c.Context(), http.MethodGet, remote.Path(v.changes), nil, &answer); err != nil {
		return nil, err
	}
	var rows []map[string]any
	list := answer[v.changes]
	if v.key == "" {
		list = slices.Concat([]byte("["), list, []byte("]"))
	}
	if err := json.Unmarshal(list, &rows); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(rows, func(row map[string]any) bool { return row != nil && (v.key == "" || row[v.key] == args[0]) })
	if i < 0 {
		return nil, nil
	}
	if v.outdated != nil {
		v.outdated(rows[i], object)
	}
	merge(object, rows[i])
	kept = remote.KeepOthers(c.Flags(), func() {
		for _, f := range v.fields {
			if flag := c.Flags().Lookup(f.flag); !flag.Changed {
				f.show(flag, rows[i])
			}
		}
	})
	if current, ok := rows[i]["trust"].(map[string]any); ok && v.trust {
		mode, _ := current["mode"].(string)
		pin, _ := current["sha256"].(string)
		kept = append(kept, a.trust.Keep(new(outbound.Trust), outbound.Trust{Mode: outbound.TrustMode(mode), Pin: pin})...)
	}
	return kept, nil
}

// merge copies the fields that object lacks from before, in nested objects too.
func merge(object, before map[string]any) {
	for name, old := range before {
		value, given := object[name]
		if !given && old != nil {
			object[name] = old
		}
		part, _ := value.(map[string]any)
		if former, _ := old.(map[string]any); part != nil {
			merge(part, former)
		}
	}
}

// object has the flags that were given; nil for a request without a body.
func (v *verb) object(c *cobra.Command, a *connection) (map[string]any, error) {
	if v.fields == nil {
		return nil, nil
	}
	object := map[string]any{}
	for _, f := range v.fields {
		if err := f.read(c, object); err != nil {
			return nil, err
		}
	}
	if !v.trust || !a.trust.Given() {
		return object, nil
	}
	trust, err := a.trust.Read(c.InOrStdin())
	object["trust"] = trust
	return object, err
}
