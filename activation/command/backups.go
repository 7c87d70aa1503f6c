package command

import (
	"encoding/json"
	"fmt"

	"muster/internal/backups"
	"muster/internal/terminal"
)

var backupsGroup = group{"backups", "Let the server back itself up, by schedule or now", []verb{
	{use: "list", short: "Show the schedule, and the backups in the server's folder",
		method: "GET", path: "backups", table: printBackups},
	{use: "now", short: "Write a backup into the server's folder",
		method: "POST", path: "backups", wait: backups.TimeMax, toggle: &field{"new-folder", "newFolder", truth,
			"use the folder from now on, although it is not the one that had the earlier backups"}},
	{use: "schedule off|daily|weekly", short: "Set how often the server backs itself up, at 04:00 UTC",
		method: "PUT", path: "backup-schedule", argument: "every", fields: []field{
			{"keep", "keep", number, "how many backups stay in the folder at most (default: unchanged, at first 7)"},
		}},
}}

var goLive = verb{
	use: "go-live", short: "Make a restored copy the real server, which updates hosts and sends emails and webhooks",
	method: "POST", path: "go-live", asks: func(*request) (string, error) { return backups.GoLiveQuestion, nil },
}

// printBackups prints the schedule, and then the files.
func printBackups(w *terminal.Table, answer []byte) error {
	var list map[string]json.RawMessage
	if err := json.Unmarshal(answer, &list); err != nil {
		return err
	}
	for _, name := range []string{"every", "keep", "last", "next", "folder", "failure", "error"} {
		if list[name] == nil {
			continue
		}
		if err := printObject(w, "", fmt.Appendf(nil, "{%q:%s}", name, list[name])); err != nil {
			return err
		}
	}
	fmt.Fprintln(w)
	return printRows(w, list["files"], []string{"name", "bytes"})
}
