package portal

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/web/pages"
	"muster/internal/words"
)

// editProject makes a change of the project that the path names, for the state
// that the browser saw, and says what it did.
func (x *pageRequest) editProject(
	form string, change func() (admin.ProjectChange, error), done func(after *admin.Project) string,
) error {
	return x.submit(form, showProject, func() error {
		in, err := change()
		if err != nil {
			return err
		}
		body, err := json.Marshal(in)
		if err != nil {
			return err
		}
		id := x.R.PathValue("id")
		var after admin.Project
		m := pages.Message{Method: http.MethodPatch, Path: pages.At("projects", id), ContentType: "application/json", Body: body, IfMatch: x.R.PostForm.Get("state")}
		if _, err := x.api.Send(m, &after); err != nil {
			return err
		}
		place := x.R.URL.Query()
		if tab := tabOfForm[path.Base(x.R.URL.Path)]; tab != "" {
			place.Set("tab", tab)
		}
		return x.Done(pages.At("projects", id)+placeIn(place), done(&after), forPortal(after.Warnings)...)
	})
}

func said(text string) func(*admin.Project) string {
	return func(*admin.Project) string { return text }
}

func renameProject(x *pageRequest) error {
	return x.editProject("name", func() (admin.ProjectChange, error) {
		name := x.R.PostForm.Get("name")
		return admin.ProjectChange{Name: &name}, nil
	}, func(after *admin.Project) string { return "The project’s name is now " + after.Name + "." })
}

func makeDefault(x *pageRequest) error {
	yes := true
	return x.editProject("default", func() (admin.ProjectChange, error) { return admin.ProjectChange{Default: &yes}, nil },
		func(after *admin.Project) string {
			return after.Name + " is the default project of organization " + after.OrganizationID + " now."
		})
}

func enableProject(x *pageRequest) error {
	return x.editProject("enabled", func() (admin.ProjectChange, error) {
		disabled := x.R.PostForm.Get("enabled") == "no"
		return admin.ProjectChange{Disabled: &disabled}, nil
	}, func(after *admin.Project) string {
		if after.Disabled {
			return "The project is disabled: devices get error 162. Grants that were given last until they end."
		}
		return "The project is enabled."
	})
}

// archiveProject takes a project out of the lists, or puts it back.
func archiveProject(x *pageRequest) error {
	return x.editProject("archive", func() (admin.ProjectChange, error) {
		archived := x.R.PostForm.Get("archived") == "yes"
		return admin.ProjectChange{Archived: &archived}, nil
	}, func(after *admin.Project) string {
		if after.Archived {
			return "The project is in the archive. Its history stays."
		}
		return "The project is listed again. It is still disabled."
	})
}

// allowLabels lets applications send labels of their devices, or deletes those that they sent.
func allowLabels(x *pageRequest) error {
	return x.editProject("device-labels", func() (admin.ProjectChange, error) {
		allowed := x.R.PostForm.Get("allowed") == "yes"
		return admin.ProjectChange{DeviceLabels: &allowed}, nil
	}, func(after *admin.Project) string {
		if after.DeviceLabels {
			return "Applications may send labels. They arrive with the next report or check-in of each device."
		}
		return "The labels that applications sent are deleted."
	})
}

func allowBorrowing(x *pageRequest) error {
	return x.editProject("borrowing", func() (admin.ProjectChange, error) {
		allowed := x.R.PostForm.Get("allowed") == "yes"
		return admin.ProjectChange{Borrowing: &allowed}, nil
	}, func(after *admin.Project) string {
		if after.Borrowing {
			return "Applications may borrow seats."
		}
		return "Borrowing is forbidden. Seats that are borrowed stay so until their last day."
	})
}

// deleteProject deletes a project that no device has used.
func deleteProject(x *pageRequest) error {
	return x.submit("delete", showProject, func() error {
		id := x.R.PathValue("id")
		if err := x.api.Change(http.MethodDelete, pages.At("projects", id), nil, nil); err != nil {
			return err
		}
		return x.Done("projects", "The project "+id+" is deleted.")
	})
}

// orderItems changes the items and their usage order [PRJ-6] by what the form says to
// do, or else takes over the order of those that it shows.
func orderItems(x *pageRequest) error {
	notice := ""
	return x.editProject("items", func() (in admin.ProjectChange, err error) {
		p, _, err := x.project()
		if err != nil {
			return in, err
		}
		items, said, err := reordered(p.Items, x.R.PostForm, x.nameOf)
		in.Items, notice = &items, said
		return in, err
	}, func(*admin.Project) string { return notice })
}

// reordered is a project's items after a change, and what that was. "do" is a verb and
// an item: up, down, remove, or add with the item in a field of its own; move with the
// places from and to. Without it "items" are those that were shown, in their new order:
// they take each other's places.
func reordered(items []string, form url.Values, nameOf func(string) string) (after []string, said string, err error) {
	do, item, _ := strings.Cut(form.Get("do"), " ")
	i := slices.Index(items, item)
	place := i
	switch do {
	case "":
		return rearranged(items, form["items"]), "The usage order is set.", nil
	case "add":
		item = strings.TrimSpace(form.Get("add"))
		return append(items, item), nameOf(item) + " is added, at the end of the usage order.", nil
	case "move":
		from, to := numberIn(form, "from"), numberIn(form, "to")
		if from < 1 || to < 1 || from > len(items) || to > len(items) {
			return nil, "", pages.Problem(http.StatusUnprocessableEntity, "invalid", "", fmt.Sprintf("Expected two places from 1 to %d.", len(items)))
		}
		i, place, item = from-1, to-1, items[from-1]
	case "up":
		place = max(i-1, 0)
	case "down":
		place = min(i+1, len(items)-1)
	case "remove":
	default:
		i = -1
	}
	if i < 0 {
		return nil, "", pages.Problem(http.StatusUnprocessableEntity, "invalid", "", "The list changed meanwhile. Look at it again.")
	}
	after = slices.Delete(items, i, i+1)
	if do == "remove" {
		return after, nameOf(item) + " is no longer in the project. Its statistics stay.", nil
	}
	return slices.Insert(after, place, item), fmt.Sprintf("%s is number %s of %s now.", nameOf(item), words.Number(place+1), words.Number(len(items))), nil
}

// rearranged puts the items that were shown into their new order, each in a place that
// one of them had.
func rearranged(items, shown []string) []string {
	after, next := slices.Clone(items), 0
	for i, item := range items {
		if slices.Contains(shown, item) && next < len(shown) {
			after[i] = shown[next]
			next++
		}
	}
	return after
}

// numberIn is a number of a form, 0 if it is none.
func numberIn(form url.Values, field string) int {
	n, _ := strconv.Atoi(strings.TrimSpace(form.Get(field)))
	return n
}

func defaultOrder(x *pageRequest) error {
	yes := true
	return x.editProject("items", func() (admin.ProjectChange, error) { return admin.ProjectChange{DefaultOrder: &yes}, nil },
		said("The default usage order is restored: nearest expiry first."))
}

// setShares sets the reserve and the cap of the project [PRJ-7] for the items that were
// shown.
func setShares(x *pageRequest) error {
	return x.editProject("shares", func() (admin.ProjectChange, error) {
		p, _, err := x.project()
		if err != nil {
			return admin.ProjectChange{}, err
		}
		shares := slices.DeleteFunc(p.Shares, func(s admin.Share) bool { return slices.Contains(x.R.PostForm["item"], s.Item) })
		for _, item := range x.R.PostForm["item"] {
			reserve, _, err := amount(x.R, "reserve", item)
			if err != nil {
				return admin.ProjectChange{}, err
			}
			limit, capped, err := amount(x.R, "cap", item)
			if err != nil {
				return admin.ProjectChange{}, err
			}
			share := admin.Share{Item: item, Reserve: reserve}
			if capped {
				share.Cap = &limit
			}
			if capped || reserve > 0 {
				shares = append(shares, share)
			}
		}
		return admin.ProjectChange{Shares: &shares}, nil
	}, said("The project’s shares are set."))
}

// amount is what is reserved of an item, or its cap; given is false for an empty
// field.
func amount(r *http.Request, which, item string) (n uint64, given bool, err error) {
	text := strings.TrimSpace(r.PostForm.Get(which + "-" + item))
	if text == "" {
		return 0, false, nil
	}
	if n, err = input.WholeUpTo(text, 1<<62); err != nil {
		p := pages.Problem(http.StatusUnprocessableEntity, "invalid", "shares."+which, err.Error())
		p.Item = item
		return 0, true, p
	}
	return n, true, nil
}

// setValidation sets which applications may use the project [PRJ-5].
func setValidation(x *pageRequest) error {
	return x.editProject("validation", func() (admin.ProjectChange, error) {
		form := x.R.PostForm
		in := admin.Validation{Domains: partsOf(form.Get("domains"), betweenLines), Applications: partsOf(form.Get("applications"), betweenLines), Processes: partsOf(form.Get("processes"), betweenLines)}
		return admin.ProjectChange{Validation: &in}, nil
	}, said("The validation fields are set."))
}

// setPassword sets the session password, or takes it away [PRJ-3].
func setPassword(x *pageRequest) error {
	return x.editProject("password", func() (admin.ProjectChange, error) {
		word := x.R.PostForm.Get("password")
		if x.R.PostForm.Get("do") == "remove" {
			word = ""
		} else if word == "" {
			return admin.ProjectChange{}, pages.Problem(http.StatusUnprocessableEntity, "invalid", "password", "Type the new session password.")
		}
		grace, err := strconv.ParseInt(x.R.PostForm.Get("grace"), 10, 64)
		if err != nil {
			return admin.ProjectChange{}, pages.Problem(http.StatusUnprocessableEntity, "invalid", "grace", "Choose how long the old password stays valid.")
		}
		return admin.ProjectChange{Password: &word, PasswordGraceSeconds: &grace}, nil
	}, func(after *admin.Project) string {
		if after.PasswordSet {
			return "The session password is set."
		}
		return "The project has no session password now."
	})
}

// endGrace makes one old session password invalid [PRJ-3].
func endGrace(x *pageRequest) error {
	return x.editProject("password", func() (admin.ProjectChange, error) {
		number, _ := strconv.ParseUint(x.R.PostForm.Get("number"), 10, 32) // the API refuses a faulty one
		return admin.ProjectChange{EndOldPassword: new(uint32(number))}, nil
	}, func(after *admin.Project) string {
		if len(after.OldPasswords) > 0 {
			return "That old password is refused now. The other old passwords are still valid."
		}
		return "Only the present license key works now."
	})
}
