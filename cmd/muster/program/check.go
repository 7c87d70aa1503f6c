package program

import (
	"errors"
	"fmt"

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
		c.Presets.Check(),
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
