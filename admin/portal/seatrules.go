package portal

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/pasted"
	"muster/internal/web/pages"
	"muster/internal/words"
	"muster/license"
)

// Who may have a project's seats, for how long without use, and who sees the holders.

// setAllowList also allows labels, which a list needs. The form mentions that [USER-2].
func setAllowList(x *pageRequest) error {
	return x.editProject("allow", func() (in admin.ProjectChange, err error) {
		var before admin.Project
		if err := x.api.Get(pages.At("projects", x.R.PathValue("id")), &before); err != nil {
			return in, err
		}
		list := allowTexts(x.R.PostForm.Get("allow"), before.Allow)
		in.Allow = &list
		if len(list) > 0 {
			in.DeviceLabels = new(true)
		}
		return in, nil
	}, func(after *admin.Project) string {
		if len(after.Allow) == 0 {
			return "Every user and device is allowed."
		}
		return "The allow list is saved. Others get error 164 at their next check-in."
	})
}

// allowTexts splits a field at line breaks and commas. In recipients and stored entries, a comma can be part of a name.
func allowTexts(field string, stored []string) []string {
	texts := []string{}
	for _, line := range partsOf(field, "\n") {
		if !strings.Contains(line, ",") || pasted.Recipients(line) != nil || slices.Contains(stored, line) {
			texts = append(texts, line)
		} else {
			texts = append(texts, partsOf(line, ",")...)
		}
	}
	return texts
}

// allowDevice adds a refused device to its project's allow list.
func allowDevice(x *pageRequest) error {
	return x.submit("devices", showDevices, func() error {
		uuid, err := license.PastedUUID(x.R.PostForm.Get("device"))
		if err != nil {
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "", "Choose a device from the list.")
		}
		var after admin.Project
		path := pages.At("projects", x.R.PostForm.Get("project"))
		if err := x.api.Change(http.MethodPatch, path, &admin.ProjectChange{AllowDevice: &uuid}, &after); err != nil {
			return err
		}
		return x.Done("devices?state=refused", "It is on the allow list of "+after.Name+
			" now, and leaves this list with its next check-in.")
	})
}

// setIdleTime sets after how long without use a floating seat goes to a waiter [USER-3].
func setIdleTime(x *pageRequest) error {
	return x.editProject("idle", func() (in admin.ProjectChange, err error) {
		minutes := uint64(0)
		if text := strings.TrimSpace(x.R.PostForm.Get("minutes")); text != "" {
			if minutes, err = input.Whole(text); err != nil {
				return in, pages.Problem(http.StatusUnprocessableEntity, "invalid", "idleSeconds",
					"Type a number of minutes, such as 30.")
			}
		}
		return admin.ProjectChange{IdleSeconds: new(int64(min(minutes, 1<<32)) * 60)}, nil
	}, func(after *admin.Project) string {
		if after.IdleSeconds == 0 {
			return "Idle seats are not taken back."
		}
		return "A seat without use for " + words.Plural(after.IdleSeconds/60, "minute", "minutes") +
			" goes to a device that waits."
	})
}

// IdleMinutes is the project's time for idle seats as its form shows it.
func (p *projectPage) IdleMinutes() string {
	if p.Project.IdleSeconds == 0 {
		return ""
	}
	return strconv.FormatInt(p.Project.IdleSeconds/60, 10)
}

// showHolders lets whoever has the license key see who holds seats, or stops that [TOOL-2].
func showHolders(x *pageRequest) error {
	return x.editProject("show-holders", func() (admin.ProjectChange, error) {
		return admin.ProjectChange{ShowHolders: new(x.R.PostForm.Get("shown") == "yes")}, nil
	}, func(after *admin.Project) string {
		if after.ShowHolders {
			return "Anyone with the license key sees who holds the seats."
		}
		return "The license key shows only the numbers of seats."
	})
}
