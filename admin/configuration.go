package admin

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"muster/admin/access"
	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// ConfigurationMax bounds a configuration, in bytes.
const ConfigurationMax = 16 << 20

// configurationAPI exports and applies the projects and the alert settings as a whole [CFG-1].
type configurationAPI struct{ *alerting }

var (
	pruneParam = rest.Param("prune", "With true, the projects and alert settings that the body lacks are removed. "+
		"A project that devices have used is archived.")
	lossesParam = rest.Param("losses", "The field losses of a preview. If the losses are different now, "+
		"nothing is changed.")
)

func (a *configurationAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/configuration", Needs: access.ScopeRead, Handler: rest.Gives(a.export),
			Costly: true, Summary: "Export the projects and the alert settings, without secrets"},
		{Method: "PUT", Path: "/api/v1/configuration", Needs: access.ScopeWrite, Handler: a.applying(false),
			Query: rest.Query{pruneParam, lossesParam}, BodyMax: ConfigurationMax, Costly: true,
			Summary: "Apply projects and alert settings, wholly or not at all"},
		{Method: "POST", Path: "/api/v1/configuration/preview", Needs: access.ScopeWrite, Handler: a.applying(true),
			Query: rest.Query{pruneParam}, BodyMax: ConfigurationMax, Costly: true, ReadOnly: true, OnLeader: true,
			Summary: "Show what applying projects and alert settings would change"},
	}
}

// Configuration declares the projects and the alert settings of a server.
type Configuration struct {
	Projects []ProjectSpec `json:"projects" api:"optional"` // the projects, without the archived ones in an export
	Alerts   *AlertSpec    `json:"alerts,omitempty"`        // the alert settings; missing: they stay, unless pruned
}

// ConfigurationResult lists the differences between a configuration and the server.
type ConfigurationResult struct {
	Changes []ConfigurationChange `json:"changes"` // what was changed, or would be
	// The projects and receivers that the configuration lacks, in words. They stay unless they are pruned.
	Undeclared []string `json:"undeclared,omitempty"`
	Losses     string   `json:"losses"`             // a checksum of the losses of all changes
	Warnings   []string `json:"warnings,omitempty"` // possible mistakes, in sentences
}

// ConfigurationChange is the change of one project or alert setting, as the audit log has it.
type ConfigurationChange struct {
	What   string `json:"what"`           // the kind of change, such as project.create or alerts.webhook
	Target string `json:"target"`         // the project's id, or the word alerts
	Name   string `json:"name,omitempty"` // the project's name
	// The old values of the changed fields; missing for a new project.
	Before map[string]json.RawMessage `json:"before,omitempty"`
	// The new values of the changed fields; missing for a deleted project.
	After  map[string]json.RawMessage `json:"after,omitempty"`
	Losses []string                   `json:"losses,omitempty"` // the effects that need consent, in sentences
}

func (c *ConfigurationChange) isEmpty() bool { return len(c.Before)+len(c.After) == 0 }

func (a *configurationAPI) export(r *http.Request) (Configuration, error) {
	cat, err := a.catalog()
	if err != nil {
		return Configuration{}, err
	}
	settings, err := a.alertSettings(r.Context())
	out := Configuration{Projects: []ProjectSpec{}, Alerts: settings.spec()}
	for p := range catalog.All(cat.Projects) {
		if !p.Archived {
			out.Projects = append(out.Projects, specOf(p))
		}
	}
	return out, err
}

// applyRequest is one request to apply a configuration, or to preview that.
type applyRequest struct {
	*configurationAPI
	r              *http.Request
	in             Configuration
	prune, preview bool

	plan   *projectPlan
	result ConfigurationResult
}

func (a *configurationAPI) applying(preview bool) rest.Handler {
	return rest.JSON(func(r *http.Request, in Configuration) (ConfigurationResult, error) {
		prune, err := web.Flag(r.URL.Query(), "prune")
		if err != nil {
			return ConfigurationResult{}, err
		}
		x := &applyRequest{configurationAPI: a, r: r, in: in, prune: prune, preview: preview}
		err = x.run(r.Context())
		return x.result, err
	})
}

// run plans the projects outside the decider, so that devices don't wait for that.
func (x *applyRequest) run(ctx context.Context) error {
	if err := x.in.Alerts.checkTrust(); err != nil {
		return err
	}
	err := x.Do(ctx, func(c *engine.Core) error {
		x.beginPlan(c)
		return nil
	})
	if err != nil {
		return err
	}
	if err := x.makePlan(); err != nil {
		return err
	}
	if err := x.settings.Edit(ctx, x.finish); err != nil {
		return err
	}
	if !x.preview {
		x.wake()
	}
	x.addWarnings(ctx)
	return nil
}

func (x *applyRequest) beginPlan(c *engine.Core) {
	x.plan = x.newProjectPlan(c)
	x.plan.used = x.usedProjects(c)
}

func (x *applyRequest) usedProjects(c *engine.Core) map[uint32]bool {
	used := map[uint32]bool{}
	for p := range catalog.All(c.Edit.Current().Projects) {
		if x.prune && c.IsUsed(p) {
			used[p.Ordinal] = true
		}
	}
	return used
}

func (x *applyRequest) makePlan() error {
	faulty, err := x.plan.build(x.in.Projects, x.prune)
	if faulty < 0 {
		return err
	}
	return inField(fmt.Sprint("projects.", faulty), err)
}

// inField names the part of a request in which a refusal's field lies.
func inField(outer string, err error) error {
	if err == nil {
		return nil
	}
	p, isRefusal := problemOf(err)
	if !isRefusal {
		return err
	}
	p.Field = strings.TrimSuffix(outer+"."+p.Field, ".")
	return p
}

// finish is the edit. It plans again if the projects have changed meanwhile.
func (x *applyRequest) finish(c *engine.Core, stored []objects.Object[alertSettings]) error {
	if c.Edit.Current() != x.plan.base || !maps.Equal(x.usedProjects(c), x.plan.used) {
		x.beginPlan(c)
		if err := x.makePlan(); err != nil {
			return err
		}
	}
	alerts, err := x.planAlerts(settingsIn(stored), x.in.Alerts, x.prune, c.Unix())
	if err != nil {
		return err
	}
	x.result = resultOf(x.plan, alerts)
	if agreed := x.r.URL.Query().Get("losses"); agreed != "" && agreed != x.result.Losses {
		return web.Refuse(http.StatusPreconditionFailed, "changed-meanwhile",
			"the server has changed since the preview, so other things would be lost; apply the configuration again")
	}
	if x.preview {
		_, err := x.auditPlan(c, x.r, x.plan, x.result.Changes)
		return err
	}
	return x.store(c, alerts)
}

func (x *applyRequest) store(c *engine.Core, alerts *alertPlan) error {
	if len(x.result.Changes) == 0 {
		return nil
	}
	count := json.RawMessage(fmt.Sprint(len(x.result.Changes)))
	summary := ConfigurationChange{
		What: "configuration.apply", Target: "server", After: map[string]json.RawMessage{"changes": count},
	}
	if err := x.storePlan(c, x.r, x.plan, append(slices.Clip(x.result.Changes), summary)); err != nil {
		return err
	}
	if len(alerts.changes) == 0 {
		return nil
	}
	return x.storeAlerts(c, &alerts.before, &alerts.after)
}

func resultOf(projects *projectPlan, alerts *alertPlan) ConfigurationResult {
	result := ConfigurationResult{
		Changes:  append(append([]ConfigurationChange{}, projects.changes...), alerts.changes...),
		Warnings: projects.warnings,
	}
	for _, p := range projects.undeclared {
		result.Undeclared = append(result.Undeclared, fmt.Sprintf("project %s (%s)", p.Name, p.ID))
	}
	result.Undeclared = append(result.Undeclared, alerts.undeclared...)
	sum := sha256.New()
	for _, change := range result.Changes {
		for _, loss := range change.Losses {
			fmt.Fprintln(sum, change.Target, loss)
		}
	}
	result.Losses = fmt.Sprintf("%x", sum.Sum(nil)[:8])
	return result
}

// addWarnings adds the warnings that edits of the changed projects would give, each once.
func (x *applyRequest) addWarnings(ctx context.Context) {
	projects := map[string][]string{} // by warning
	for i, r := range x.plan.revisions {
		if r.After == nil {
			continue
		}
		fields := x.plan.changes[i].After
		given := editedParts{
			validation: fields["validation"] != nil, allow: fields["allow"] != nil,
			password: !x.preview, shares: !x.preview && fields["shares"] != nil, // these warnings describe the new state
		}
		for _, warning := range x.editWarnings(ctx, r.Before, r.After, given) {
			projects[warning] = append(projects[warning], r.After.Name)
		}
	}
	for _, warning := range slices.Sorted(maps.Keys(projects)) {
		names := projects[warning]
		x.result.Warnings = append(x.result.Warnings, someOf(names, len(names))+": "+warning)
	}
}
