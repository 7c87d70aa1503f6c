package server

import (
	"context"
	"fmt"
	"log/slog"

	"muster/engine/front"
	"muster/internal/problems"
	"muster/server/parts"
)

const (
	// storageFiles are the open files of the journal, two generations of the state, a backup and the listeners.
	storageFiles = 48
	// startFiles are those of storageFiles without which no server starts.
	startFiles = 20
	// connectionFilesMin is the least that all ports together need for connections.
	connectionFilesMin = 32
)

// fileBudget divides the limit of open files, so that no flood of connections takes those of the storage.
type fileBudget struct {
	connections int // of each device port
	admin       int // see [parts.Parts.AdminFiles]
	missing     int // so many are not covered by the limit
}

// divideFiles makes the budget for a limit; 0: the limit is not known.
func (c *Config) divideFiles(limit uint64) (fileBudget, error) {
	if limit == 0 {
		return fileBudget{c.ConnectionsMax, parts.AdminFilesMax, 0}, nil
	}
	fixed := storageFiles + front.LoopFiles()*c.Loops + c.UDPLoops
	left := int(min(limit, 1<<30)) - fixed
	if left+storageFiles < startFiles {
		return fileBudget{}, fmt.Errorf("the limit of open files is too low: it is %d, and the server needs at least %d; "+
			"raise LimitNOFILE or ulimit -n, best to 65536", limit, fixed+connectionFilesMin)
	}
	missing := max(connectionFilesMin-left, 0) // no refusal, since a small server works with fewer
	left += missing
	admin := min(parts.AdminFilesMax, left*3/8)
	connections := front.ConnectionsWithin(left - admin)
	if c.HTTP != "" {
		connections /= 2
	}
	return fileBudget{min(connections, c.ConnectionsMax), admin, missing}, nil
}

// noteMissingFiles reports a limit under which connections can take the open files of the storage.
func (s *Server) noteMissingFiles(missing int) {
	if missing == 0 {
		return
	}
	p := problems.Lasting{
		Kind: problems.Setting, Subject: "open-files", Text: "the limit of open files is too low",
		Advice: fmt.Sprintf("many connections can make a checkpoint fail; raise LimitNOFILE or ulimit -n by at least %d, "+
			"best to 65536, and restart", missing),
	}
	s.Problems.Add(p)
	s.Log.Warn(p.String())
}

// noteFewerConnections tells the operator if the open files allow fewer connections than are set.
func (s *Server) noteFewerConnections(allowed int) {
	if allowed == s.config.ConnectionsMax {
		return
	}
	level := slog.LevelWarn
	if s.config.ConnectionsMax == front.ConnectionsMax { // that many were not asked for
		level = s.routineLevel()
	} else {
		s.Problems.Add(problems.NotInForce("connections-max", fmt.Sprintf(
			"the limit of open files allows %d connections; raise LimitNOFILE or ulimit -n, and restart", allowed)))
	}
	s.Log.Log(context.Background(), level,
		"the limit of open files allows fewer device connections than set (ulimit -n, LimitNOFILE)",
		"connections-max", s.config.ConnectionsMax, "open files", openFilesMax(), "connections", allowed)
}
