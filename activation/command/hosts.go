package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"muster/activation/api"
	"muster/internal/terminal"
	"muster/internal/words"
)

var hosted = field{"hosted", "hosted", truth, "a host of yours serves it: buyers need only their activation code"}

var hostGroup = group{"host", "Connect your own license servers, which serve hosted licenses", []verb{
	{use: "list", short: "List the hosts, and how many licenses have not arrived there",
		method: "GET", path: "hosts", note: noteUnplaced,
		rows: "hosts", columns: []string{"name", "up", "closed", "licenses", "waiting", "items", "itemsMax", "error"},
		optional: []string{"itemsMax", "items"}},
	{use: "add NAME", short: "Connect a muster server or cluster, or give a host other addresses or another token",
		method: "PUT", path: "hosts/%s", trust: true, fields: []field{
			{"address", "urls", list, "address of its portal; of a cluster, one for each node (repeatable; required)"},
			{"host-token-file", "token", secret,
				"file with a token from \"muster token create --scope write\" (default: asks, or reads standard input)"},
			{"replace", "replace", truth, "it replaces a lost server, and gets the host's licenses with empty counts"},
		}},
	{use: "check NAME", short: "Compare a host with what was sold now, and deliver what it lacks",
		method: "POST", path: "hosts/%s/check"},
	{use: "set NAME", short: "Close a host for new sales, or open it", method: "PATCH", path: "hosts/%s", fields: []field{
		{"closed", "closed", truth, "it gets no new sales; --closed=false opens it"},
	}},
	{use: "remove NAME", short: "Remove a host that serves no license", method: "DELETE", path: "hosts/%s",
		asks: about("Remove the host %s? Revoke its token on the host afterwards.")},
}}

var logoGroup = group{"logo", "Set the logo of the customers' portal", []verb{
	{use: "set", short: "Set the logo", method: "PUT", path: "logo", upload: "PNG, JPEG or GIF file (required)"},
	{use: "remove", short: "Remove the logo", method: "DELETE", path: "logo"},
}}

var linksGroup = group{"links", "Link the customers' pages and emails to your shop and support", []verb{
	{use: "show", short: "Show the links", method: "GET", path: "links"},
	{use: "set", short: "Set links; the others stay", method: "PATCH", path: "links", clears: []string{"shop", "billing", "support", "privacy"}, fields: []field{
		{"shop", "shop", text, "where customers buy and renew"},
		{"billing", "billing", text, "where subscribers pay an open invoice, change their card or cancel"},
		{"support", "support", text, "where they ask for help: a page, or mailto:ADDRESS"},
		{"privacy", "privacy", text, "your privacy notice"},
	}},
}}

// noteUnplaced says how many licenses have no host.
func noteUnplaced(_ map[string]any, answer []byte) string {
	var list api.HostList
	if json.Unmarshal(answer, &list) != nil || list.Unplaced == 0 {
		return ""
	}
	return "Note: " + words.Plural(list.Unplaced, "license waits", "licenses wait") +
		" for a host that answers, is open and has room.\n"
}

// noteSurplus names the devices of a hosted license that will stop [SEAT-1].
func noteSurplus(_ map[string]any, answer []byte) (note string) {
	var use api.HostedUse
	_ = json.Unmarshal(answer, &use) // printUse reports a failure
	for _, it := range use.Items {
		for _, h := range cmp.Or(it.Seats, &api.Seats{}).Holders {
			if h.Surplus {
				note += fmt.Sprintf("Note: device %s is over the limit of item %s, and will not be renewed. "+
					"To keep it, free another seat.\n", h.Device, it.ID)
			}
		}
	}
	return note
}

// printUse prints the items of a hosted license, and then its devices.
func printUse(w *terminal.Table, answer []byte) error {
	var use api.HostedUse
	if err := json.Unmarshal(answer, &use); err != nil {
		return err
	}
	devices := ""
	w.Optional = []string{"LAST SEEN"}
	fmt.Fprintln(w, "ITEM\tUSED\tQUOTA\tUNIT")
	for _, it := range use.Items {
		fmt.Fprintf(w, "%s\t%d\t%d\t%s\n", it.ID, it.Used, it.Quota, it.Unit)
		if it.Seats == nil {
			continue
		}
		for _, h := range it.Seats.Holders { // a label has no control characters
			seen := h.LastSeen.Format(time.DateOnly)
			devices += fmt.Sprintf("%s\t%s\t%s\t%s\t%s\n", it.ID, h.Device, seen, h.Label, h.IdleText())
		}
	}
	if devices != "" {
		fmt.Fprint(w, "\nITEM\tDEVICE\tLAST SEEN\tLABEL\tSTATE\n", devices)
	}
	return nil
}

// otherDelivery removes the way of delivery that a template had, if the flags name another one.
func otherDelivery(before, object map[string]any) {
	if object["devices"] == true {
		delete(before, "hosted")
	}
	if object["hosted"] == true {
		delete(before, "devices")
	}
}
