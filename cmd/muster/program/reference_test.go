//go:build !windows

package program

import (
	"testing"

	"muster/internal/testing/reference"
)

const commandsIntroduction = "`--help` shows these texts for each command. " +
	"Windows also has [the command `service`](../install/windows.md).\n" +
	"The command `completion` prints a script that completes commands in bash, zsh, fish or PowerShell."

const settingsIntroduction = "A setting of `muster serve` is a flag (`--log-level debug`), an environment variable, " +
	"or a line in the YAML file\nthat `config` names (`log-level: debug`). Flags override variables, and variables " +
	"override the file.\nA switch is `true` or `false`, a list has commas, and a duration is written as `20s`, `15m` " +
	"or `2h`.\n\nThe activation server's settings are the flags of " +
	"[muster-vendor serve](muster-vendor.md#muster-vendor-serve)."

func TestReference(t *testing.T) {
	elsewhere := map[string]string{"muster serve": "Its flags are [the settings](settings.md)."}
	reference.CheckCommands(t, Root(), commandsIntroduction, elsewhere)
	reference.CheckSettings(t, serveCommand(), settingsIntroduction, envName)
}
