package command

import (
	"encoding/json"
	"fmt"

	"muster/activation/api"
	"muster/internal/terminal"
)

func printErasure(w *terminal.Table, answer []byte) error {
	var e api.Erasure
	if err := json.Unmarshal(answer, &e); err != nil {
		return err
	}
	if e.Finished {
		fmt.Fprintf(w, "Customer %s is erased.\n", e.Organization)
	} else {
		fmt.Fprintf(w, "The erasure has begun. Check it with \"muster-vendor customer erasure %s\".\n", e.Organization)
	}
	for _, reason := range e.Waiting {
		fmt.Fprintf(w, "Note: %s.\n", reason)
	}
	fmt.Fprintln(w, "Older backups keep the personal data until they expire, or you delete them.")
	for _, name := range e.OldBackups {
		fmt.Fprintf(w, "An upgrade has left the backup %s in the data directory.\n", name)
	}
	return nil
}
