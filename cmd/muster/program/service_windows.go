package program

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"
	"unsafe"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/svc"
	"golang.org/x/sys/windows/svc/eventlog"
	"golang.org/x/sys/windows/svc/mgr"

	"muster/internal/calendar"
	"muster/internal/private"
	"muster/internal/remote"
	"muster/server"
)

// serviceName is that of the service, of its account, its events and its firewall rule.
const serviceName = "muster"

// serviceCommands manage the server as a Windows service [PKG-1].
func serviceCommands() []*cobra.Command {
	group := &cobra.Command{Use: "service", Short: "Install, start and stop the server as a Windows service", Args: cobra.NoArgs}
	simple := func(use, short string, run func(*mgr.Service, io.Writer) error) *cobra.Command {
		return &cobra.Command{
			Use: use, Short: short, Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return withService(func(s *mgr.Service) error { return run(s, cmd.OutOrStdout()) })
			},
		}
	}
	group.AddCommand(installCommand(), runServiceCommand(),
		simple("start", "Start the service, and wait until devices are served", startService),
		simple("stop", "Stop the service, and wait until all is written", stopService),
		simple("remove", "Stop the service and remove it; licenses, counts and settings stay", removeService),
		simple("status", "Show whether the service runs", showService))
	return []*cobra.Command{group}
}

const settingsText = `# Settings of the muster server. Every flag of "muster serve" can stand here, without
# the dashes. After a change, run "muster service stop" and "muster service start".
data: '%s'

# The portal is for this machine alone, unless you say otherwise:
#admin: ":48080"
#admin-tls: true
`

func installCommand() *cobra.Command {
	var settings string
	var firewall bool
	cmd := &cobra.Command{
		Use: "install", Short: "Install the server as a service that starts with Windows, under an account of its own",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := installService(settings); err != nil {
				return fmt.Errorf("install the service: %w%s", err, whoMay(err))
			}
			out := cmd.OutOrStdout()
			fmt.Fprintf(out, "the service %s is installed; its settings are in %s\n", serviceName, settings)
			if firewall {
				if err := openFirewall(); err != nil {
					return err
				}
				fmt.Fprintln(out, "the firewall lets devices in")
			}
			fmt.Fprintln(out, "start it: muster service start")
			return nil
		},
	}
	cmd.Flags().StringVar(&settings, "config", server.ServiceSettings, "YAML file with the settings of the server; created if there is none")
	cmd.Flags().BoolVar(&firewall, "firewall", false, "let the firewall of Windows pass connections to the server")
	return cmd
}

// whoMay is the remedy where Windows denies something.
func whoMay(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return "; run this in a terminal that you opened with \"Run as administrator\""
	}
	return ""
}

// Restarts of a service that has failed; the last one repeats.
var restarts = []mgr.RecoveryAction{
	{Type: mgr.ServiceRestart, Delay: 2 * time.Second},
	{Type: mgr.ServiceRestart, Delay: 10 * time.Second},
	{Type: mgr.ServiceRestart, Delay: time.Minute},
}

const (
	failuresForgotten = calendar.DaySeconds
	// stopTime is what Windows gives the service to write all when the machine shuts down.
	stopTime = time.Minute
)

func installService(settings string) error {
	if err := prepareFiles(settings); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	m, err := mgr.Connect()
	if err != nil {
		return err
	}
	defer m.Disconnect()
	s, err := m.CreateService(serviceName, program, mgr.Config{
		DisplayName: "muster license server", Description: "Serves software licenses inside your own network.",
		StartType: mgr.StartAutomatic, ErrorControl: mgr.ErrorNormal,
		ServiceStartName: `NT SERVICE\` + serviceName,
	}, "service", "run", "--config", settings)
	if errors.Is(err, windows.ERROR_SERVICE_EXISTS) {
		return errors.New("it is installed already; \"muster service remove\" removes it, and keeps its data")
	}
	if err != nil {
		return err
	}
	defer s.Close()
	patience := uint32(stopTime / time.Millisecond)
	err = errors.Join(s.SetRecoveryActions(restarts, failuresForgotten),
		windows.ChangeServiceConfig2(s.Handle, windows.SERVICE_CONFIG_PRESHUTDOWN_INFO, (*byte)(unsafe.Pointer(&patience))))
	_ = eventlog.Remove(serviceName) // of an installation before
	return errors.Join(err, eventlog.InstallAsEventCreate(serviceName, eventlog.Info|eventlog.Warning|eventlog.Error))
}

// prepareFiles checks the settings, and makes the directories private to administrators and
// the service.
func prepareFiles(settings string) error {
	account := private.ServiceSID(serviceName)
	home := filepath.Dir(settings)
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	if _, err := os.Stat(settings); errors.Is(err, fs.ErrNotExist) {
		if err := os.WriteFile(settings, fmt.Appendf(nil, settingsText, server.ServiceData), 0o600); err != nil {
			return err
		}
	}
	var config serveConfig
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	config.flags(flags)
	if err := errors.Join(flags.Set("config", settings), config.complete(flags)); err != nil {
		return remote.UsageError{Err: err}
	}
	if err := os.MkdirAll(config.Data, 0o700); err != nil {
		return err
	}
	if home == filepath.Dir(server.ServiceSettings) { // another one may hold anything
		if err := private.Give(home, account); err != nil {
			return err
		}
	}
	return private.Give(config.Data, account)
}

// withService does something with the installed service.
func withService(do func(*mgr.Service) error) error {
	m, err := mgr.Connect()
	if err != nil {
		return fmt.Errorf("service manager: %w%s", err, whoMay(err))
	}
	defer m.Disconnect()
	s, err := m.OpenService(serviceName)
	if errors.Is(err, windows.ERROR_SERVICE_DOES_NOT_EXIST) {
		return errors.New("the service is not installed; \"muster service install\" installs it")
	}
	if err != nil {
		return fmt.Errorf("service %s: %w%s", serviceName, err, whoMay(err))
	}
	defer s.Close()
	return do(s)
}

// settle waits until the service is stopped, or else in the state.
func settle(s *mgr.Service, state svc.State) (svc.Status, error) {
	for {
		status, err := s.Query()
		if err != nil || status.State == svc.Stopped || status.State == state {
			return status, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func startService(s *mgr.Service, out io.Writer) error {
	if err := s.Start(); err != nil && !errors.Is(err, windows.ERROR_SERVICE_ALREADY_RUNNING) {
		return fmt.Errorf("start the service: %w%s", err, whoMay(err))
	}
	status, err := settle(s, svc.Running)
	if err != nil {
		return err
	}
	if status.State != svc.Running {
		return fmt.Errorf("the service ended with code %d; the event viewer says why, under Windows Logs, Application, source %s", cmp.Or(status.ServiceSpecificExitCode, status.Win32ExitCode), serviceName)
	}
	fmt.Fprintln(out, "the service runs")
	return nil
}

func stopService(s *mgr.Service, out io.Writer) error {
	if _, err := s.Control(svc.Stop); err != nil && !errors.Is(err, windows.ERROR_SERVICE_NOT_ACTIVE) {
		return fmt.Errorf("stop the service: %w%s", err, whoMay(err))
	}
	if _, err := settle(s, svc.Stopped); err != nil {
		return err
	}
	fmt.Fprintln(out, "the service is stopped")
	return nil
}

func removeService(s *mgr.Service, out io.Writer) error {
	if err := stopService(s, io.Discard); err != nil {
		return err
	}
	if err := s.Delete(); err != nil {
		return fmt.Errorf("remove the service: %w%s", err, whoMay(err))
	}
	_ = eventlog.Remove(serviceName)
	_ = netsh("delete", "rule", "name="+serviceName).Run() // there may be none
	fmt.Fprintf(out, "the service is removed; the server's keys, licenses and counts stay in %s\n", filepath.Dir(server.ServiceSettings))
	return nil
}

func showService(s *mgr.Service, out io.Writer) error {
	status, err := s.Query()
	if err != nil {
		return err
	}
	room := make([]byte, 8<<10) // what it takes at most
	config, used := (*windows.QUERY_SERVICE_CONFIG)(unsafe.Pointer(&room[0])), uint32(0)
	if err := windows.QueryServiceConfig(s.Handle, config, uint32(len(room)), &used); err != nil {
		return err
	}
	state := map[svc.State]string{svc.Running: "running", svc.Stopped: "stopped", svc.StartPending: "starting", svc.StopPending: "stopping"}[status.State]
	fmt.Fprintf(out, "state    %s\naccount  %s\nprogram  %s\n", state,
		windows.UTF16PtrToString(config.ServiceStartName), windows.UTF16PtrToString(config.BinaryPathName))
	return nil
}

func netsh(args ...string) *exec.Cmd {
	return exec.Command("netsh", append([]string{"advfirewall", "firewall"}, args...)...)
}

// openFirewall lets connections to this program in.
func openFirewall() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	_ = netsh("delete", "rule", "name="+serviceName).Run() // of an installation before
	if out, err := netsh("add", "rule", "name="+serviceName, "dir=in", "action=allow", "program="+program).CombinedOutput(); err != nil {
		return fmt.Errorf("firewall rule: %w: %s", err, out)
	}
	return nil
}
