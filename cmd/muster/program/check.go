package program

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/internal/certificate"
	"muster/internal/cli"
	"muster/internal/remote"
)

// checkSettings ends "serve --check". It reads the files that complete settings name, and touches neither the data
// directory nor a port, so it may run beside the server.
func checkSettings(cmd *cobra.Command, c *serveConfig) error {
	err := errors.Join(
		checkCertificate("--admin-cert", c.AdminCert, c.AdminKey),
		checkCertificate("--http-cert", c.HTTPCert, c.HTTPKey),
		c.Presets.Check(), checkDirectory(c.Data), checkDistinct(c.Listen, c.Admin, c.HTTP, c.Metrics),
	)
	if err != nil {
		return remote.UsageError{Err: err}
	}
	return cli.Print(cmd, cli.Fields{"valid": true}, "the settings are valid")
}

func checkCertificate(flag, cert, key string) error {
	if cert == "" {
		return nil
	}
	if _, err := certificate.Load(cert, key); err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	return nil
}

func checkDirectory(data string) error {
	if info, err := os.Stat(data); err == nil && !info.IsDir() {
		return fmt.Errorf("--data %s: this is a file; name a directory", data)
	}
	return nil
}

func checkDistinct(addresses ...string) error {
	for i, address := range addresses {
		if address != "" && !strings.HasSuffix(address, ":0") && slices.Contains(addresses[:i], address) {
			return fmt.Errorf("%s is given twice: --listen, --admin, --http and --metrics-listen "+
				"each need their own port", address)
		}
	}
	return nil
}
