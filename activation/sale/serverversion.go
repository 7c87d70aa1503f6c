package sale

import (
	"strings"

	"muster/internal/web"
	"muster/license/issue"
)

// setServerVersion stores the version from the customer's "muster --version"; "" for any. A stored version may stay,
// also one that is too old by now.
func (e *Record) setServerVersion(text string) (err error) {
	text = strings.TrimSpace(text)
	if text != "" && text != e.ServerVersion {
		text, err = issue.ServerVersion(text)
	}
	if err != nil {
		return web.Invalid("serverVersion", "%v", err)
	}
	e.ServerVersion = text
	return nil
}
