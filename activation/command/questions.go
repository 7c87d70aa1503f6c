package command

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/activation/api"
	"muster/internal/accounts"
	"muster/internal/cli"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/web"
	"muster/internal/words"
)

// request is what a verb is about to send.
type request struct {
	verb   *verb
	cmd    *cobra.Command
	client *remote.Client
	args   []string
	object map[string]any
	// checkPreview fails if the preview of the question no longer holds; nil without a preview.
	checkPreview func() error
}

// question returns what a person is asked before a request [ACT-6], or "" if it does no harm. It may print a preview.
type question func(r *request) (string, error)

// confirm refuses a request that its alias does not mean, and asks the verb's question.
func (r *request) confirm() error {
	if len(r.args) > 0 {
		if err := cli.CheckSet(r.cmd, r.args[0], r.exists); err != nil {
			return err
		}
	}
	if r.verb.asks == nil || r.object["preview"] == true {
		return nil
	}
	err := cli.ConfirmWith(r.cmd, func() (string, error) { return r.verb.asks(r) })
	if err != nil || r.checkPreview == nil {
		return err
	}
	return r.checkPreview()
}

// exists reports whether the first argument names something that the verb's group has.
func (r *request) exists() (bool, error) {
	list := listOf(r.cmd.Parent().Name())
	if slices.Contains(list.query, "before") { // a list with pages
		err := r.get(nil, list.path, r.args[0])
		if p := (*web.Problem)(nil); errors.As(err, &p) && p.Status == http.StatusNotFound {
			return false, nil
		}
		return true, err
	}
	rows, err := list.fetch(r.cmd.Context(), r.client, "")
	return slices.ContainsFunc(rows, func(found row) bool { return strings.EqualFold(list.nameIn(found), r.args[0]) }), err
}

func (r *request) get(out any, path ...string) error {
	return r.client.Call(r.cmd.Context(), http.MethodGet, remote.Path(path...), nil, out)
}

// preview makes the request without its effect. The facts of its answer have to be the same after the consent [ACT-9].
func preview[T any](r *request, planned *T, facts func(*T) any) error {
	ask := func(out *T) error {
		object := maps.Clone(r.object)
		object["preview"] = true
		return r.client.Call(r.cmd.Context(), r.verb.method, r.verb.pathFor(r.cmd, r.args), object, out)
	}
	r.checkPreview = func() error {
		var now T
		err := ask(&now)
		if err == nil && !reflect.DeepEqual(facts(planned), facts(&now)) {
			err = errors.New("nothing was changed, since somebody has changed a license after the question; " +
				"run the command again to see what it would do now")
		}
		return err
	}
	return ask(planned)
}

// about is a question with the first argument in place of %s.
func about(format string) question {
	return func(r *request) (string, error) { return fmt.Sprintf(format, r.args[0]), nil }
}

// aboutCustomer is [about] for a customer, whom the command line names only by number.
func aboutCustomer(format string) question {
	return func(r *request) (string, error) {
		var c api.Customer
		err := r.get(&c, "customers", r.args[0])
		return fmt.Sprintf(format, fmt.Sprintf("%s (%s)", c.Name, c.Organization)), err
	}
}

// aboutLicense is a question about the license in the first argument.
func aboutLicense(ask func(r *request, e *api.Entitlement) (string, error)) question {
	return func(r *request) (string, error) {
		var e api.Entitlement
		if err := r.get(&e, "entitlements", r.args[0]); err != nil {
			return "", err
		}
		return ask(r, &e)
	}
}

func nameOf(e *api.Entitlement) string {
	return fmt.Sprintf("license %s of %s", e.License, cmp.Or(e.Customer, "customer "+e.Organization))
}

func askNewCode(_ *request, e *api.Entitlement) (string, error) {
	text := "Replace the activation code of " + nameOf(e) + "? The old code and its link stop working."
	if e.Hosted {
		text += " All seats are freed, and programs need the new code or the new license key."
	}
	return text, nil
}

func askState(r *request, e *api.Entitlement) (string, error) {
	next, _ := r.object["state"].(string)
	effect := e.EffectOf(api.State(next))
	if effect == "" || api.State(next) == e.State { // the server refuses it, or changes nothing
		return "", nil
	}
	return fmt.Sprintf("Change the state of %s to %s? %s", nameOf(e), next, effect), nil
}

func askFreeSeat(r *request, e *api.Entitlement) (string, error) {
	if r.object["device"] == nil {
		return "", nil
	}
	return fmt.Sprintf("Free the device %s of %s? Another device can then take its seat.", r.object["device"], nameOf(e)), nil
}

func askDeviceLicense(r *request, e *api.Entitlement) (string, error) {
	what := "a device license"
	if uses, given := r.object["uses"].(int64); given {
		what += " with " + words.Plural(uses, "use", "uses")
	}
	return fmt.Sprintf("Issue %s from %s? You can't take it back. It counts against the quota until its last day, "+
		"also if you revoke the license.", what, nameOf(e)), nil
}

// askChange shows what the portal's preview shows.
func askChange(r *request, before *api.Entitlement) (string, error) {
	var planned api.Amended
	facts := func(a *api.Amended) any {
		return []any{a.Changes, a.Entitlement.LastDay, before.ChangesBesideTerms(&a.Entitlement)}
	}
	if err := preview(r, &planned, facts); err != nil {
		return "", err
	}
	var lines []string
	for _, change := range planned.Changes {
		lines = append(lines, change.String())
	}
	after := &planned.Entitlement
	if before.LastDay != after.LastDay {
		lines = append(lines, fmt.Sprintf("valid until: %q → %q", before.LastDay, after.LastDay))
	}
	for _, c := range before.ChangesBesideTerms(after) {
		lines = append(lines, fmt.Sprintf("%s: %q → %q", strings.ToLower(c.Field), c.Before, c.After))
	}
	for _, warning := range append(planned.Losses, after.Warnings...) {
		lines = append(lines, "warning: "+warning)
	}
	if r.object["overwriteHost"] == true {
		lines = append(lines, "warning: a refund or a move that only the host knows is undone")
	}
	return strings.Join(append(lines, "Change "+nameOf(before)+"? "+signedForGood), "\n"), nil
}

const signedForGood = "A license file that a customer has got can't be taken back."

// askRenewal shows the licenses, and limits the request to them: another one may become due before the answer.
func askRenewal(r *request) (string, error) {
	var planned api.Renewed
	err := preview(r, &planned, func(n *api.Renewed) any { return n.Entitlements })
	if err != nil || len(planned.Entitlements) == 0 {
		return "", err
	}
	if err := r.verb.print(terminal.NewTable(r.cmd.ErrOrStderr()), r.client.Raw); err != nil {
		return "", err
	}
	licenses, customers := []string{}, map[string]bool{}
	for _, e := range planned.Entitlements {
		licenses, customers[e.Customer] = append(licenses, e.License), true
	}
	r.object["licenses"] = licenses
	whose := planned.Entitlements[0].Customer
	if len(customers) > 1 {
		whose = words.Plural(len(customers), "customer", "customers")
	}
	return fmt.Sprintf("Renew %s of %s? %s", words.Plural(len(licenses), "license", "licenses"), whose, signedForGood), nil
}

func askRevoke(r *request) (string, error) {
	var list accounts.TokenList
	err := r.get(&list, "tokens")
	return list.RevokeQuestion(r.args[0]), err
}

func askDismiss(r *request) (string, error) {
	var list api.UndeliveredOrderList
	err := r.get(&list, "undelivered-orders")
	name := "the entry " + r.args[0]
	for _, o := range list.Orders {
		if fmt.Sprint(o.ID) == r.args[0] {
			name = fmt.Sprintf("the order %s (%s)", cmp.Or(o.Order, o.License), o.Reason)
		}
	}
	return "Dismiss " + name + "? It is not tried again, and its buyer gets nothing for it.", err
}
