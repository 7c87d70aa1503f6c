package sale

import (
	"strings"

	"muster/internal/web"
	"muster/license"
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

// checkServable refuses terms that the customer's server or single devices can't serve.
func (e *Record) checkServable() error {
	items, err := parseItems(e.withRetired(e.Entitlement).Items)
	if err != nil {
		return err
	}
	if err := checkDevices(e.Devices, items[:len(e.Items)]); err != nil {
		return err
	}
	return issue.CheckServer(e.ServerVersion, items)
}

// checkDevices refuses a token pool in a license for single devices.
func checkDevices(forDevices bool, items []license.Item) error {
	for _, it := range items {
		if forDevices && it.IsTokenPool() {
			return web.Invalid("Tokens", "item %s is a token pool, which needs a server to count its tokens; "+
				"sell it hosted or for a license server, not for single devices", it.ID)
		}
	}
	return nil
}
