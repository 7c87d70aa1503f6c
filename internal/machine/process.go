package machine

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
)

var actingFor atomic.Pointer[string]

// ProcessName is the name by which an operator allows this program [PRJ-5]: its command, without folder and ".exe".
func ProcessName() string {
	command := ownCommand()
	if other := actingFor.Load(); other != nil && *other != "" {
		command = *other
	}
	_, name := filepath.Split(command)
	return strings.TrimSuffix(name, ".exe")
}

// ownCommand prefers the command as it was typed: the target of a link often has a version in its name.
func ownCommand() string {
	if len(os.Args) > 0 && os.Args[0] != "" {
		return os.Args[0]
	}
	path, _ := os.Executable() // a library may get no arguments
	return path
}

// ActFor makes [ProcessName] that of another command, for which this process holds the license. "" ends that.
func ActFor(command string) { actingFor.Store(&command) }
