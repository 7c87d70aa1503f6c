package operator

import (
	"cmp"
	"errors"
	"os"

	"muster/internal/input"
	"muster/internal/remote"

	"github.com/spf13/cobra"
)

// KeyUsage describes the flag that [LicenseKey] reads.
const KeyUsage = "file with the license key, or - for the standard input (default: the key or file in MUSTER_LICENSE_KEY)"

// LicenseKey reads the flag --key of a command that needs only a license key.
func LicenseKey(cmd *cobra.Command, flag string) (string, error) {
	if flag != "" && flag != "-" {
		if err := input.CheckSecretFile("key", flag, "set MUSTER_LICENSE_KEY"); err != nil {
			return "", remote.UsageError{Err: err}
		}
	}
	given := cmp.Or(flag, os.Getenv("MUSTER_LICENSE_KEY"))
	if given == "" {
		return "", errors.New(`the license key is missing: give --key FILE, or set MUSTER_LICENSE_KEY; ` +
			`"muster key PROJECT" prints it on the server`)
	}
	return keyToCheck(cmd, given)
}
