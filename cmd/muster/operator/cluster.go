package operator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/machine"
	"muster/internal/remote"
	"muster/internal/web"
	"muster/internal/words"
	"muster/server/replica"
	"muster/storage"
	"muster/storage/cluster"
)

func (a *connection) clusterCommands() *cobra.Command {
	return cli.Parent("cluster", "Manage a cluster of servers",
		a.clusterInitCommand(), a.clusterInviteCommand(), a.clusterJoinCommand(), a.clusterStatusCommand(),
		a.clusterTransferCommand(), a.clusterPromoteCommand(), a.clusterWaitCommand(), a.clusterRemoveCommand(), a.clusterAddressCommand(), a.clusterRecoverCommand(),
		cli.NamesNew(a.clusterExportCommand()), a.clusterImportCommand())
}

// nodeFlags are how a node is known to the others.
func nodeFlags(cmd *cobra.Command, n *admin.NewNode) {
	cmd.Flags().StringVar(&n.Name, "name", "", "name of this node (default: the host's name)")
	cmd.Flags().StringVar(&n.Address, "address", "", "host:port where the other nodes reach this one (default: the host's name and port 4809)")
	cmd.Flags().StringVar(&n.Listen, "listen", "", "address to listen on for other nodes (default: the port of --address, on all interfaces)")
}

// nodePort is the usual port for other nodes.
const nodePort = "4809"

func completeNode(n *admin.NewNode) error {
	host, err := os.Hostname()
	if err != nil && (n.Name == "" || n.Address == "") {
		return fmt.Errorf("the host's name can't be read: %w; give --name and --address", err)
	}
	return nameNode(n, host)
}

// nameNode names a node after its host, unless it has a name and an address.
func nameNode(n *admin.NewNode, host string) error {
	reached := input.HostName(host)
	if n.Address == "" && reached == "" {
		return fmt.Errorf("no address can have the name of this host, %q; give --address with its IP address or another name", host)
	}
	n.Name, n.Address = cmp.Or(n.Name, host), cmp.Or(n.Address, net.JoinHostPort(reached, nodePort))
	return nil
}

func (a *connection) clusterInitCommand() *cobra.Command {
	var in admin.NewNode
	cmd := a.command("init", "Make a running server a cluster, which other nodes can join", cobra.NoArgs, func(s *session, _ []string) error {
		if err := completeNode(&in); err != nil {
			return err
		}
		if err := s.call(http.MethodPost, remote.Path("cluster"), &in, nil); err != nil {
			return err
		}
		if err := s.awaitLeader(); err != nil {
			return err
		}
		return s.show(func(t *table) {
			t.line("this server is node %s of a cluster now; other nodes reach it at %s", in.Name, in.Address)
			t.line(`to add a node, run "muster cluster invite" here`)
		})
	})
	nodeFlags(cmd, &in)
	return cmd
}

const (
	leaderTime  = time.Minute // within which a new cluster leads, with the largest state
	leaderPause = 50 * time.Millisecond
)

// awaitLeader waits until a server has started again as a cluster of one, so that the next command finds it. Until
// then it may name the leader of its former cluster.
func (s *session) awaitLeader() error {
	ctx, cancel := context.WithTimeout(s.ctx, leaderTime)
	defer cancel()
	for {
		var v admin.ClusterStatus
		err := s.call(http.MethodGet, remote.Path("cluster"), nil, &v)
		if err == nil && len(v.Nodes) == 1 && v.Nodes[0].Role == admin.NodeLeads {
			return nil
		}
		select {
		case <-time.After(leaderPause):
		case <-ctx.Done():
			return fmt.Errorf("this server is a cluster now, but does not serve yet: %w; see its log, and \"muster cluster status\"", cmp.Or(err, ctx.Err()))
		}
	}
}

func (a *connection) clusterInviteCommand() *cobra.Command {
	return a.command("invite", "Print an invitation for one new node", cobra.NoArgs, func(s *session, _ []string) error {
		var v admin.Invitation
		if err := s.call(http.MethodPost, remote.Path("cluster", "invitations"), nil, &v); err != nil {
			return err
		}
		fmt.Fprintf(s.notice, "good for one node, until %s; on the new machine (for a service, add its --data):\n", cellText(v.Expires))
		return s.show(func(t *table) { t.line("muster cluster join %s", v.Invitation) })
	})
}

func (a *connection) clusterJoinCommand() *cobra.Command {
	var in admin.NewNode
	var from unattended
	var witness, standby bool
	cmd := &cobra.Command{
		Use: "join [INVITATION]", Short: "Join a cluster with an empty data directory; then start the server",
		Args: cobra.MaximumNArgs(1), PreRunE: onFiles,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := completeNode(&in); err != nil {
				return err
			}
			data := dataDir(cmd, a.Data)
			invitation, reason, err := from.invitation(args, data, in.Name)
			if err != nil {
				return err
			}
			result := cli.Fields{"data": data, "node": in.Name, "joined": reason == ""}
			if reason != "" {
				return cli.Print(cmd, result, "%s", reason)
			}
			kind := cluster.Full
			if witness {
				kind = cluster.Witness
			} else if standby {
				kind = cluster.Standby
			}
			err = replica.Join(cmd.Context(), data, replica.Self{Name: in.Name, Address: in.Address, Listen: in.Listen, Kind: kind}, invitation, machine.Read())
			if err != nil {
				return err
			}
			start, err := program.Service().Adopt(data)
			if err != nil {
				return err
			}
			return cli.Print(cmd, result, "%s belongs to node %s of the cluster now\n%s", data, in.Name, start)
		},
	}
	nodeFlags(cmd, &in)
	cmd.Flags().BoolVar(&witness, "witness", false, "join as a witness: a small third machine that votes and serves no devices")
	cmd.Flags().BoolVar(&standby, "standby", false, "this node is the standby of a single main, and serves when it is promoted")
	cmd.MarkFlagsMutuallyExclusive("witness", "standby")
	cmd.Flags().StringVar(&from.file, "invitation-file", "", "file with the invitation, or with the word first for the node that begins "+
		"a cluster; for starts without an operator: a data directory that belongs to a node already stays as it is")
	cmd.Flags().StringVar(&from.first, "first", "", "with --invitation-file: name of the node that begins the cluster, and so needs no invitation")
	return cmd
}

// invitationMax bounds a file with an invitation, bytes.
const invitationMax = 16 << 10

// firstWord, in place of an invitation, lets a node begin a new cluster. Unlike --first, it can be taken away afterwards,
// so that this node does not become another server when it loses its volume.
const firstWord = "first"

// unattended is where a node that joins before each start finds its invitation.
type unattended struct{ file, first string }

// invitation is the one to join with, or the reason why nothing has to be done.
func (u unattended) invitation(args []string, data, name string) (invitation, reason string, err error) {
	switch {
	case (u.file == "") != (len(args) == 1):
		return "", "", remote.Usage("expected an invitation, or --invitation-file with one")
	case u.file == "":
		return input.Plain(args[0]), "", nil
	case storage.IsReplicated(data):
		return "", data + " belongs to a node already", nil
	}
	text, err := input.TextFile(u.file, invitationMax)
	switch {
	case strings.TrimSpace(text) == firstWord, errors.Is(err, fs.ErrNotExist) && name == u.first:
		return "", "node " + name + " begins the cluster", nil
	case errors.Is(err, fs.ErrNotExist) && storage.HasData(data):
		return "", data + " has a server's data already", nil
	case errors.Is(err, fs.ErrNotExist):
		return "", "", fmt.Errorf("there is no invitation for node %s: put what \"muster cluster invite\" prints into %s; "+
			"only to begin a new cluster, write the word %q there", name, u.file, firstWord)
	case err != nil:
		return "", "", err
	}
	words := strings.Fields(text) // the whole line that "muster cluster invite" prints will do
	if len(words) == 0 {
		return "", "", fmt.Errorf("%s has no invitation: put what \"muster cluster invite\" prints into it", u.file)
	}
	return words[len(words)-1], "", nil
}

func (a *connection) clusterStatusCommand() *cobra.Command {
	return a.command("status", "Show the nodes, and say what is wrong", cobra.NoArgs, func(s *session, _ []string) error {
		var v admin.ClusterStatus
		if err := s.call(http.MethodGet, remote.Path("cluster"), nil, &v); err != nil {
			return err
		}
		s.notices(v.Problems)
		for _, note := range v.Notes {
			fmt.Fprintln(s.notice, "note:", note)
		}
		return s.show(func(t *table) { showCluster(t, &v) })
	})
}

func showCluster(t *table, v *admin.ClusterStatus) {
	if !v.Clustered {
		t.line("a single server; \"muster cluster init\" makes it a cluster")
		return
	}
	t.optional("SINCE", "CLOCK", "DISK FREE", "VERSION")
	t.row("NODE", "ROLE", "BEHIND", "DISK FREE", "CLOCK", "VERSION", "SINCE", "ADDRESS")
	for _, n := range v.Nodes {
		if !n.Reachable {
			role := "away"
			if n.Connected {
				role = n.Role
			}
			t.row(n.Name, role, "", "", "", "", "", n.Address)
			continue
		}
		t.row(n.Name, n.Role, words.Number(n.Behind), fmt.Sprintf("%.1f GB", float64(n.DiskFree)/1e9), fmt.Sprintf("%+.2f s", n.ClockOffset), n.Version, n.Started, n.Address)
	}
	t.line("%s", v.Summary)
}

func (a *connection) clusterTransferCommand() *cobra.Command {
	return a.command("transfer NODE", "Hand leadership to another node, such as before an upgrade of this one", cobra.ExactArgs(1), func(s *session, args []string) error {
		began := time.Now()
		if err := s.call(http.MethodPut, remote.Path("cluster", "leader"), &admin.NewLeader{Node: args[0]}, nil); err != nil {
			return err
		}
		return s.done("node %s leads, after %v", args[0], time.Since(began).Round(time.Millisecond))
	})
}

// promoteCost is shown where the status names no cost of a promotion.
const promoteCost = "A promotion is for a main or standby whose other node is lost: see \"muster cluster status\". " +
	"Make sure that the other node is off, or both may serve and count apart."

func (a *connection) clusterPromoteCommand() *cobra.Command {
	var loss time.Duration
	cmd := a.command("promote", "Let this node serve alone: a standby, a main without its standby, or a diverged node", cobra.NoArgs, func(s *session, _ []string) error {
		if err := cli.ConfirmWith(s.cmd, s.promotionQuestion); err != nil {
			return err
		}
		var done admin.Promotion
		if err := s.call(http.MethodPost, remote.Path("cluster", "promotion"), &admin.AcceptedLoss{Seconds: new(int(loss.Seconds()))}, &done); err != nil {
			return err
		}
		fmt.Fprintln(s.notice, done.Cost)
		if err := s.awaitLeader(); err != nil {
			return err
		}
		return s.done(`this node serves devices now; run "muster cluster invite" for each further node. ` +
			"A standby joins with --standby")
	})
	cmd.Flags().DurationVar(&loss, "loss", admin.LossDefault, "refuse if changes from a longer time than this could be lost")
	return cli.Asks(cmd, "whether the other node is off and you accept the possible loss")
}

func (s *session) promotionQuestion() (string, error) {
	var v admin.ClusterStatus
	err := s.call(http.MethodGet, remote.Path("cluster"), nil, &v)
	return cmp.Or(v.Promotion, promoteCost) + " Promote this node?", err
}

func (a *connection) clusterWaitCommand() *cobra.Command {
	return a.command("wait DURATION|forever", "Set how long a main waits for its standby before it continues alone", cobra.ExactArgs(1), func(s *session, args []string) error {
		wait := admin.Wait{}
		if args[0] != "forever" {
			d, err := input.Duration(args[0])
			if err != nil || d < time.Second {
				return remote.Usage("%q is not how long to wait: expected 1s or more, such as 10s or 2m, or forever", args[0])
			}
			wait.Seconds = int(d.Seconds())
		}
		if err := s.call(http.MethodPut, remote.Path("cluster", "wait"), &wait, nil); err != nil {
			return err
		}
		return s.show(func(*table) {})
	})
}

func (a *connection) clusterRemoveCommand() *cobra.Command {
	cmd := a.command("remove NODE", "Remove a node permanently", cobra.ExactArgs(1), func(s *session, args []string) error {
		question := fmt.Sprintf("Remove the node %s? To come back, it has to join with an empty data directory.", args[0])
		return s.remove(question, remote.Path("cluster", "nodes", args[0]),
			"node %s is no member any more; when it has ended, remove its data directory", args[0])
	})
	return cli.Asks(cmd, "first")
}

func (a *connection) clusterAddressCommand() *cobra.Command {
	return a.command("address NODE HOST:PORT", "Set where the other nodes reach a node, when its machine moves", cobra.ExactArgs(2), func(s *session, args []string) error {
		if err := s.call(http.MethodPut, remote.Path("cluster", "nodes", args[0], "address"), &admin.NodeAddress{Address: args[1]}, nil); err != nil {
			return err
		}
		return s.done("the other nodes reach node %s at %s from now on", args[0], args[1])
	})
}

// recoverCost is what may be lost where the others are not.
const recoverCost = "If the other nodes run and are only cut off from this one, they stop serving devices when they reach it again. Then what was edited there meanwhile is lost; the uses can be carried over."

// restoredCost is recoverCost for a restored backup.
const restoredCost = "This is a restored backup, so the other nodes won't give way to it: they would serve beside it, " +
	"and count apart. Stop them and empty their data directories, then join them again. " +
	"Their usage since the backup is lost."

func (a *connection) clusterRecoverCommand() *cobra.Command {
	var in admin.NewNode
	var force bool
	cmd := &cobra.Command{
		Use: "recover", Short: "Continue with this node alone, after the others were lost or a backup was restored",
		Args: cobra.NoArgs, PreRunE: onFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			data, cost, next := existingDataDir(cmd, a.Data), recoverCost, "\n"+replica.CarryOver
			if replica.IsRestored(data) {
				cost, next = restoredCost, ""
			}
			if err := cli.Confirm(cmd, cost+" Go on with "+data+" alone?"); err != nil {
				return err
			}
			if err := completeNode(&in); err != nil {
				return err
			}
			if err := replica.Recover(cmd.Context(), data, replica.Self{Name: in.Name, Address: in.Address, Listen: in.Listen}, force); err != nil {
				return err
			}
			return cli.Print(cmd, cli.Fields{"data": data, "cost": cost},
				"the next start of %s goes on as a cluster of one. %s%s", data, cost, next)
		},
	}
	nodeFlags(cmd, &in)
	cmd.Flags().BoolVar(&force, "force", false, "do it although another node answers")
	return cli.Asks(cmd, "whether the other nodes are lost and you accept the possible loss")
}

// Counts that an old main has and the promoted node lacks are carried over in a file. [HA-10]

const partialExport = "this node's journal no longer reaches back to the restored snapshot, so the file lacks its " +
	"older uses, and an import refuses it; to keep them all, let this node serve, as \"muster cluster status\" says here"

func (a *connection) clusterExportCommand() *cobra.Command {
	return a.command("export FILE", "Export usage that only this node has", cobra.ExactArgs(1), func(s *session, args []string) error {
		f, err := os.OpenFile(args[0], os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		if errors.Is(err, fs.ErrExist) {
			return remote.Usage("%s is there already: name a new file", args[0])
		}
		if err != nil {
			return err
		}
		_, err = s.download(remote.Path("cluster", "uncounted"), f)
		var file struct{ Partial bool }
		if err == nil {
			err = json.NewDecoder(io.NewSectionReader(f, 0, math.MaxInt64)).Decode(&file)
		}
		if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
			return errors.Join(err, os.Remove(args[0]))
		}
		if file.Partial {
			s.notices([]string{partialExport})
		}
		return cli.Print(s.cmd, cli.Fields{"file": args[0], "partial": file.Partial},
			`%s: on a node that serves devices, "muster cluster import" counts what is missing there`, args[0])
	})
}

func (a *connection) clusterImportCommand() *cobra.Command {
	cmd := a.command("import FILE", "Import the usage from \"muster cluster export\"; no report counts twice", cobra.ExactArgs(1), func(s *session, args []string) error {
		text, err := s.readText(args[0], admin.UncountedMax)
		if err != nil {
			return err
		}
		var in admin.Uncounted
		if err := json.Unmarshal([]byte(text), &in); err != nil || in.Cluster == "" {
			return fmt.Errorf("%s was not written by \"muster cluster export\", or is damaged", args[0])
		}
		out, err := s.importUses(&in)
		if err != nil {
			return err
		}
		if out.Incomplete != "" {
			s.notices([]string{out.Incomplete})
		}
		return s.show(func(t *table) {
			switch out.Uses {
			case 0:
				t.line("no use of node %s was missing", in.Node)
			case 1:
				t.line("1 use of node %s was missing, and counts now", in.Node)
			default:
				t.line("%s uses of node %s were missing, and count now", words.Number(out.Uses), in.Node)
			}
		})
	})
	return cli.Asks(cmd, "before an import that may lack uses")
}

// importUses imports a file. One that may lack uses needs the operator's consent.
func (s *session) importUses(in *admin.Uncounted) (out admin.Brought, err error) {
	path := remote.Path("cluster", "uncounted")
	err = s.call(http.MethodPost, path, in, &out)
	refusal, ok := errors.AsType[*web.Problem](err)
	if !ok || refusal.Type != web.ProblemPrefix+admin.ProblemIncomplete {
		return out, err
	}
	if err := cli.Confirm(s.cmd, refusal.Detail+". Count what the file has?"); err != nil {
		return out, err
	}
	err = s.call(http.MethodPost, path+"?incomplete=true", in, &out)
	return out, err
}
