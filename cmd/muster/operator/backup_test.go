package operator

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"muster/internal/cli"

	"github.com/spf13/cobra"
)

// fullDisk is a file for which there is no room.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

// A backup that can't be written is no fault of the server, and its log knows nothing of it.
func TestBackupToFullDisk(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("a backup")) }))
	defer s.Close()
	root := &cobra.Command{Use: "muster", SilenceUsage: true, SilenceErrors: true}
	AddCommands(root)
	cli.Finish(root, nil)
	root.SetOut(fullDisk{})
	_, err := cli.Execute(t.Context(), root, []string{"backup", "-", "--url", s.URL, "--token", "testdata/token"})
	if !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "free space, or name a file on another disk") || strings.Contains(err.Error(), "log") {
		t.Errorf("%v", err)
	}
}
