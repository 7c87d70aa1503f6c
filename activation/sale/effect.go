package sale

// EffectOf says what another state would do to a license, for the question before it. It is "" for a state that no
// license can be given.
func (e *Entitlement) EffectOf(next State) string {
	served := e.Hosted && e.State != Draft
	switch {
	case next != Active && stopEffects[next] == "":
		return ""
	case served && next == Active:
		return "Programs go on by themselves, with the same activation code."
	case served:
		return "Programs stop at their next contact, and offline when their grants end."
	case next == Active && e.State == Draft:
		return "From now on its code opens it."
	case next == Active:
		return "If it was revoked, its next license file is in force again."
	case e.Devices:
		return "No more device licenses are issued. Those that were issued work until their last day."
	case e.Revision == 0:
		return "The customer can’t activate it."
	}
	return stopEffects[next]
}

// stopEffects apply to a license that runs on the customer's server.
var stopEffects = map[State]string{
	Suspended: "The customer can’t activate or move it. A server that has it goes on working.",
	Revoked:   "Devices are refused as soon as the customer’s server imports the next license file.",
	Ended:     "Today becomes its last day when the customer’s server imports the next license file.",
}
