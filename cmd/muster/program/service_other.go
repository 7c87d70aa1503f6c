//go:build !windows

package program

import "github.com/spf13/cobra"

// serviceCommands returns none: systemd runs the server, see docs/install/linux.md.
func serviceCommands() []*cobra.Command { return nil }
