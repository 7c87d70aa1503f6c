package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/itemwords"
	"muster/internal/words"
	"muster/license"
	"muster/license/issue"
)

func (p *program) activate() *cobra.Command {
	s := signing{terms: fromFile}
	var uuids []string
	c := &cobra.Command{
		Use:   "activate --key FILE --uuid UUID IN",
		Short: "Bind a draft to one to five servers, so that they can import it",
		Args:  cobra.ExactArgs(1),
		RunE: p.operation(func(args []string) error {
			return p.activateFile(s, uuids, args[0])
		}),
	}
	s.addFlags(c)
	s.addTrustFlag(c)
	c.Flags().StringArrayVar(&uuids, "uuid", nil, "server UUID, from the home page of the portal (repeatable, up to 5; required)")
	if err := c.MarkFlagRequired("uuid"); err != nil {
		panic(err) // the flag is defined above
	}
	return c
}

func (p *program) activateFile(s signing, uuids []string, in string) error {
	at, err := clock(s.at)
	if err != nil {
		return err
	}
	servers, err := uuidFlags(uuids)
	if err != nil {
		return err
	}
	signer, f, err := p.readOwn(s, in)
	if err != nil {
		return err
	}
	note, err := readNote(in, f)
	if err != nil {
		return err
	}
	if err := note.checkNoDevices(in); err != nil {
		return err
	}
	f, err = license.Activate(f, servers, at)
	if err != nil {
		return fmt.Errorf("%s: %w", in, err)
	}
	done := fmt.Sprintf("license %s, activated for %s as %s",
		f.LicenseID, words.Plural(len(servers), "server", "servers"), f.Alias)
	err = p.write(s, signer, f, done, "send it to the customer, who imports it in the portal of the server.")
	if err == nil {
		note.Activated = true
		p.keepNote(note)
	}
	return err
}

func (p *program) trial() *cobra.Command {
	var s signing
	var uuids []string
	c := &cobra.Command{
		Use:   "trial --key FILE --organization ID --product CODE",
		Short: fmt.Sprintf("Issue a trial of %d days; --uuid activates it at once", license.TrialDays),
		Long: fmt.Sprintf(`trial issues a license for %d days with a quota of at most %d and no grace. You can extend it once, by %d days.`,
			license.TrialDays, license.TrialQuotaMax, license.TrialExtensionDays),
	}
	c.RunE = p.operation(func([]string) error {
		return p.makeTrial(s, givenFields(c, headerFlags), givenFields(c, itemFlags), uuids)
	})
	s.addFlags(c)
	addFieldFlags(c, headerFlags)
	addFieldFlags(c, trialFlags())
	c.Flags().StringArrayVar(&uuids, "uuid", nil, "activate the trial for this server (repeatable, up to 5)")
	c.AddCommand(p.extendTrial())
	return c
}

// trialFlags is the item flags but for those whose answer makes a trial.
func trialFlags() []fieldFlag {
	flags := slices.DeleteFunc(slices.Clone(itemFlags), func(f fieldFlag) bool { return f.field == "Expiry" || f.field == "Grace" })
	for i := range flags {
		switch flags[i].field {
		case "ItemId":
			flags[i].usage = "item id (default: trial)"
		case "ChargeWay":
			flags[i].usage += " (default: device-monthly)"
		case "Quota":
			flags[i].usage += fmt.Sprintf(" (default: %d)", license.TrialQuotaMax)
		}
	}
	return flags
}

func (p *program) makeTrial(s signing, header, item []license.Field, uuids []string) error {
	at, err := clock(s.at)
	if err != nil {
		return err
	}
	servers, err := uuidFlags(uuids)
	if err != nil {
		return err
	}
	for _, f := range item {
		if f.Name == "Start" {
			if _, err := timeFlag("start", f.Value, false); err != nil {
				return err
			}
		}
	}
	f, err := issue.Trial(header, item, at)
	if err != nil {
		return fmt.Errorf("nothing was written, since the trial has faults:\n%w", err)
	}
	next := "activate it for the server UUID that the customer sends."
	if len(servers) > 0 {
		if f, err = license.Activate(f, servers, at); err != nil {
			return err
		}
		next = "send it to the customer, who imports it in the portal of the server."
	}
	signer, err := p.readSigner(s)
	if err != nil {
		return err
	}
	s.unbound = issue.Unbound(f.Items, [][]license.Field{item}, license.Release(s.server))
	return p.write(s, signer, f, trialSummary(f), next)
}

func trialSummary(f *license.File) string {
	return fmt.Sprintf("trial %s, revision %d, %s", f.LicenseID, f.Revision, itemwords.Lasts(f.Items[0].Expiry))
}

func (p *program) extendTrial() *cobra.Command {
	s := signing{terms: fromFile}
	c := &cobra.Command{
		Use:   "extend --key FILE IN",
		Short: fmt.Sprintf("Extend a trial by %d days, once: create its next revision", license.TrialExtensionDays),
		Args:  cobra.ExactArgs(1),
		RunE: p.operation(func(args []string) error {
			at, err := clock(s.at)
			if err != nil {
				return err
			}
			signer, f, err := p.readOwn(s, args[0])
			if err != nil {
				return err
			}
			next, err := license.ExtendTrial(f, at)
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			return p.write(s, signer, next, trialSummary(next), nextAfterRevision(next))
		}),
	}
	s.addFlags(c)
	s.addTrustFlag(c)
	return c
}

// release is a flag with the version of a customer's server; 0 stands for the newest.
type release license.Release

// String implements [pflag.Value].
func (r *release) String() string {
	if *r == 0 {
		return ""
	}
	return issue.VersionOf(license.Release(*r).String())
}

// Set implements [pflag.Value].
func (r *release) Set(text string) error {
	found, err := license.ParseRelease(text)
	*r = release(found)
	return err
}

// Type implements [pflag.Value].
func (*release) Type() string { return "version" }

// needsLine says which servers read a file if some do not, as a line; "" if all do.
func needsLine(f *license.File) string {
	if needs := issue.NeedsOf(f); needs != nil {
		return needs.String() + "\n"
	}
	return ""
}

// source is where the terms of a license come from, and so how to leave one out.
type source int

const (
	fromFlags source = iota // of a new license
	fromDescription
	fromRevision // flags that change a license
	fromAddition // and a description that adds to it
	fromFile     // that is only activated or extended
)

// machineOption is how the term Machine of a new item is given, up to its value.
func (from source) machineOption() string {
	if from == fromFlags {
		return "--machine "
	}
	return "Machine: "
}

// checkServer refuses a file that the customer's server would refuse.
func (s signing) checkServer(f *license.File) error {
	if s.server == 0 {
		return nil
	}
	newer := f.NewerThan(license.Release(s.server))
	if err := issue.CheckFor(license.Release(s.server), newer); err != nil {
		remedy := s.terms.without(newer)
		if slices.ContainsFunc(newer, func(t license.NewerTerm) bool { return s.model.Gives(t.Field.Name, t.Field.Value) }) {
			remedy = "choose a model other than " + s.model.Name
		}
		return fmt.Errorf("nothing was written: %w. Either %s, or have the customer upgrade to %s",
			err, remedy, issue.NeedsFor(newer).Version())
	}
	return nil
}

// without says how to leave terms out.
func (from source) without(terms []license.NewerTerm) string {
	var flags []string
	for _, t := range terms {
		flag := "--" + flagOf(t.Field.Name)
		switch {
		case t.Field.Name == "Machine":
			flag += " any"
		case t.Field.Name == "Standby":
			flag += " manual"
		case from == fromFlags:
			flag = "no " + flag
		default:
			flag += " ''"
		}
		if !slices.Contains(flags, flag) {
			flags = append(flags, flag)
		}
	}
	switch from {
	case fromDescription:
		return "leave that out of the description"
	case fromAddition:
		return "leave that out of the description (--add-from), or of the license (" + strings.Join(flags, ", ") + ")"
	case fromFile:
		return "take that out first (muster-vendor revise " + strings.Join(flags, " ") + ")"
	}
	return "leave that out (" + strings.Join(flags, ", ") + ")"
}
