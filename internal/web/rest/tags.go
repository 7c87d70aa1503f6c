package rest

import (
	"slices"
	"strings"
)

// Tag is a group of operations. Generators make a class or a module of each, so a released operation keeps its tag.
type Tag struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Resources   string `json:"-"` // results of [Resource], separated by blanks
}

// NewTag returns the tag of all routes below these resources.
func NewTag(name, description, resources string) Tag { return Tag{name, description, resources} }

// sharedTags follow the tags of each API that has such routes.
var sharedTags = []Tag{
	{"accounts", "Accounts, logins and API tokens.",
		"accounts passkey-request passkeys session sessions setup sign-on tokens"},
	{"audit", "The audit log.", "audit"},
	{"backups", "Backups, their schedule, and restored copies.", "backup backup-schedule backups go-live"},
	{"monitoring", "The server's health, and what it tells about itself.", "healthz readyz metrics openapi.json"},
}

// Resource is "items" for the path "/api/v1/items/{licenseId}".
func Resource(path string) string { return strings.Split(strings.TrimPrefix(path, "/api/v1"), "/")[1] }

func (t Tag) has(path string) bool {
	return slices.Contains(strings.Fields(t.Resources), Resource(path))
}

// tags returns the tags that have a route.
func (about *About[Role]) tags() []Tag {
	routes := about.Routes()
	return slices.DeleteFunc(slices.Concat(about.Tags, sharedTags), func(t Tag) bool {
		return !slices.ContainsFunc(routes, func(rt Route[Role]) bool { return t.has(rt.Path) })
	})
}

// tagsOf returns the names of a path's tags. A test checks that there is exactly one.
func (about *About[Role]) tagsOf(path string) (names []string) {
	for _, t := range slices.Concat(about.Tags, sharedTags) {
		if t.has(path) {
			names = append(names, t.Name)
		}
	}
	return names
}
