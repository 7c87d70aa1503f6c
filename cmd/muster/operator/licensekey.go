package operator

import (
	"cmp"
	"errors"
	"os"

	"github.com/spf13/cobra"
)

// LicenseKey reads the flag --key of a command that needs only a license key: the key itself, a file with it, or - for
// the standard input. Without the flag, MUSTER_LICENSE_KEY has one of these.
func LicenseKey(cmd *cobra.Command, flag string) (string, error) {
	given := cmp.Or(flag, os.Getenv("MUSTER_LICENSE_KEY"))
	if given == "" {
		return "", errors.New(`the license key is missing: give --key, or set MUSTER_LICENSE_KEY; ` +
			`"muster key PROJECT" prints it on the server`)
	}
	return keyToCheck(cmd, given)
}
