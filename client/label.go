package client

import (
	"slices"

	"muster/protocol"
)

// label is that of the options, behind the user's name if there is one.
func (c *Client) label() []byte {
	if c.state.User == "" {
		return []byte(c.options.Label)
	}
	return []byte(protocol.UserLabel(c.state.User, c.options.Label))
}

// labelDue says whether the server wants a label and has another one than this application's.
func (c *Client) labelDue() bool {
	known, label := c.state.LabelMark, c.label()
	return known != 0 && known != protocol.LabelMark(label) && (len(label) > 0 || c.state.Labelled)
}

// addLabel puts the label into a check-in if the server needs it. The server keeps one label for all machines of a
// user, so another machine may have replaced it since the last answer.
func (c *Client) addLabel(in *protocol.CheckIn) {
	label := c.label()
	if len(label) > 0 {
		in.Terms |= protocol.TermLabel
	}
	if c.labelDue() || c.labelAsked || c.state.User != "" && c.state.LabelMark != 0 {
		in.Label, c.labelSent = label, true
	}
}

// asksForLabel says whether the server has refused a check-in that left out the label, and wants it: for an allow list
// [USER-2], or to show the operator who is refused.
func asksForLabel(r *protocol.Request, a *protocol.Answer) bool {
	leftOut := r.CheckIn != nil && r.CheckIn.Terms&protocol.TermLabel != 0 && len(r.CheckIn.Label) == 0
	return leftOut && a.Kind == protocol.KindRefused && a.LabelMark == protocol.LabelNow
}

// askWithLabel follows such a refusal. A check-in with changes behind it has only asked for their place. Without
// one, they ask again by themselves. Reports that have got it don't, and the check-in may be for a revision [SOLD-4].
func (c *Client) askWithLabel(use *Use) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.labelAsked = true
	onlyReports := !slices.ContainsFunc(c.state.Queue, func(ch Change) bool { return ch.Kind != protocol.KindReport })
	if len(c.state.Queue) == 0 || onlyReports && c.state.Stream != 0 {
		c.askLast(use)
	}
}
