package admin

import (
	"cmp"
	"reflect"
	"slices"

	"muster/admin/alerts"
	"muster/internal/chain"
	"muster/internal/web"
)

// AlertSpec declares the alert settings. A missing receiver stays unless it is pruned.
type AlertSpec struct {
	Thresholds ThresholdSpec    `json:"thresholds,omitzero"` // the values at which alerts are sent
	Mail       *NewAlertMail    `json:"mail,omitempty"`      // how emails are sent
	Webhook    *NewAlertWebhook `json:"webhook,omitempty"`   // where webhooks go
	// The portal's address for links in messages; default: the server's own.
	Portal  string `json:"portal,omitempty"`
	Monthly bool   `json:"monthly,omitempty"` // send the report of each month by email
}

// ThresholdSpec declares the thresholds. A missing one gets its default, and an empty list switches its rule off.
type ThresholdSpec struct {
	AlertThresholds
	// How many different devices must have asked before failures cause an alert.
	FailureDevicesMin *uint64 `json:"failureDevicesMin,omitempty"`
}

func (s ThresholdSpec) withDefaults() AlertThresholds {
	t, defaults := s.AlertThresholds, AlertThresholds(alerts.Defaults())
	for i, list := range t.lists() {
		if *list == nil {
			*list = *defaults.lists()[i]
		}
	}
	t.FailureDevicesMin = *cmp.Or(s.FailureDevicesMin, &defaults.FailureDevicesMin)
	return t
}

// spec declares the settings as they are, without their secrets.
func (s *alertSettings) spec() *AlertSpec {
	t := AlertThresholds(s.thresholds())
	spec := &AlertSpec{Thresholds: ThresholdSpec{t, &t.FailureDevicesMin}, Portal: s.Portal, Monthly: s.Monthly}
	if m := s.Mail; m != nil {
		spec.Mail = &NewAlertMail{
			Host: m.Host, Port: m.Port, TLS: m.TLS, Trust: m.Trust, From: m.From, To: m.To, CC: m.CC, BCC: m.BCC,
			User: m.User, OAuth: m.OAuth,
		}
	}
	if w := s.Webhook; w != nil {
		spec.Webhook = &NewAlertWebhook{URL: w.Shown(), Trust: w.Trust, Audit: s.Audit}
	}
	return spec
}

// checkTrust reads the certificates before the edit, during which devices wait.
func (s *AlertSpec) checkTrust() error {
	if s == nil {
		return nil
	}
	mail, webhook := orZero(s.Mail).Trust, orZero(s.Webhook).Trust
	return cmp.Or(inField("alerts.mail", mail.Check()), inField("alerts.webhook", webhook.Check()))
}

// alertPlan holds the changes that give a server the declared alert settings.
type alertPlan struct {
	before, after alertSettings
	changes       []ConfigurationChange
	undeclared    []string
}

// alertStep changes one part of the settings.
type alertStep struct {
	field  string // of the configuration, which is also the kind of its audit entry
	needed bool
	loss   string
	change func(s *alertSettings) error
}

func (l *alerting) planAlerts(before alertSettings, in *AlertSpec, prune bool, now int64) (*alertPlan, error) {
	plan := &alertPlan{before: before, after: before}
	declared := *orZero(in)
	var steps []alertStep
	for _, step := range removals(&before, &declared) {
		if step.needed && !prune {
			plan.undeclared = append(plan.undeclared, step.field)
		} else {
			steps = append(steps, step)
		}
	}
	if in != nil || prune {
		steps = slices.Concat(steps, l.settingSteps(before.spec(), &declared, now))
	}
	for _, step := range steps {
		if err := plan.take(step); err != nil {
			return nil, inField(step.field, err)
		}
	}
	return plan, nil
}

func removals(s *alertSettings, in *AlertSpec) []alertStep {
	const forgets = " are turned off, and the server forgets their secret."
	return []alertStep{
		{auditMailSet, s.Mail != nil && in.Mail == nil, "Alerts by email" + forgets, (*alertSettings).removeMail},
		{auditWebhookSet, s.Webhook != nil && in.Webhook == nil, "Webhooks" + forgets, (*alertSettings).removeWebhook},
	}
}

// settingSteps skips the parts that equal their export, since a stored setting may break a newer rule.
func (l *alerting) settingSteps(was, in *AlertSpec, now int64) []alertStep {
	return []alertStep{
		{field: "alerts.thresholds", needed: true,
			change: func(s *alertSettings) error { return s.setThresholds(in.Thresholds.withDefaults()) }},
		{field: auditMailSet, needed: in.Mail != nil && !reflect.DeepEqual(in.Mail, was.Mail),
			loss:   loginLoss(was.Mail, in.Mail),
			change: func(s *alertSettings) error { return l.declareMail(s, in.Mail, now) }},
		{field: auditWebhookSet, needed: in.Webhook != nil && !reflect.DeepEqual(in.Webhook, was.Webhook),
			change: func(s *alertSettings) error { return s.setWebhook(in.Webhook, now, l.AlertReach) }},
		{field: "alerts.portal", needed: in.Portal != was.Portal,
			change: func(s *alertSettings) error { return s.setPortal(in.Portal, l.URL) }},
		{field: "alerts.monthly", needed: in.Monthly != was.Monthly,
			change: func(s *alertSettings) error { return s.setMonthly(in.Monthly) }},
	}
}

func loginLoss(was, in *NewAlertMail) string {
	if orZero(was).User != "" && orZero(in).User == "" {
		return "The login at the mail server is removed, and the server forgets its password."
	}
	return ""
}

// declareMail refuses a login without a password. Otherwise, a change of the port would silently delete the password.
func (l *alerting) declareMail(s *alertSettings, in *NewAlertMail, now int64) error {
	if err := s.setMail(in, now, l.AlertReach); err != nil {
		return err
	}
	if s.Mail.User != "" && s.Mail.Password == "" {
		return web.Invalid("user", "the user %q needs the field password; a stored password is only for the server, "+
			"port, certificate and user that it was given for", s.Mail.User)
	}
	return nil
}

func (p *alertPlan) take(step alertStep) (err error) {
	if !step.needed {
		return nil
	}
	was, change := p.after.view(), ConfigurationChange{What: step.field, Target: "alerts"}
	if err := step.change(&p.after); err != nil {
		return err
	}
	if step.loss != "" {
		change.Losses = []string{step.loss}
	}
	change.Before, change.After, err = chain.Changes(was, p.after.view())
	if !change.isEmpty() {
		p.changes = append(p.changes, change)
	}
	return err
}
