package portal

import (
	"net/http"

	"muster/activation/api"
	"muster/internal/web/pages"
)

// badge is a state in words.
type badge struct{ Tone, Text string }

// step is a state that a license can be given, as a button says it.
type step struct {
	State    api.State
	Yes, Ask string
	For      string // when to choose it
	Effect   string
	Danger   bool
}

var (
	handOut = step{State: api.Active, Yes: "Hand it out", Ask: "Hand this license out?"}
	resume  = step{State: api.Active, Yes: "Make it active again", Ask: "Make this license active again?"}
	suspend = step{State: api.Suspended, Yes: "Suspend", Ask: "Suspend this license?",
		For: "A pause, such as for an open invoice. You can make it active again."}
	revoke = step{State: api.Revoked, Yes: "Revoke", Ask: "Revoke this license?", Danger: true,
		For: "After a refund or misuse. You can make it active again."}
	end = step{State: api.Ended, Yes: "End", Ask: "End this license today?", Danger: true,
		For: "The contract is over. A renewal starts it again."}
)

// nextStates are the states that a license can be given.
func nextStates(e api.Entitlement) []step {
	steps := map[api.State][]step{
		api.Draft: {handOut, end}, api.Active: {suspend, revoke, end}, api.Suspended: {resume, revoke, end},
		api.Revoked: {resume}, api.Ended: {revoke},
	}[e.State]
	for i := range steps {
		steps[i].Effect = e.EffectOf(steps[i].State)
	}
	return steps
}

func setState(x *pageRequest) error {
	return x.submit("state", showEntitlement, func() error {
		license, form := x.R.PathValue("license"), x.R.PostForm
		in := api.NewState{State: api.State(form.Get("state")), Reason: form.Get("reason")}
		if err := x.api.Change(http.MethodPost, pages.At("entitlements", license, "state"), in, nil); err != nil {
			return err
		}
		return x.Done(pages.At("entitlements", license), "License "+license+" is "+string(in.State)+" now.")
	})
}
