package server

import (
	"errors"

	"muster/engine/decider"
	"muster/server/replica"
)

// RestartError says that a node has to be opened again, in the same process, with the
// configuration that [Server.Again] returns: its memory does not agree with its cluster
// any more, or it became another kind of node.
type RestartError struct{ error }

// Unwrap is the cause.
func (e RestartError) Unwrap() error { return e.error }

// Again is the configuration to open the node with again: its ports stay the same.
func (s *Server) Again() Config {
	c := s.config
	c.Listen = s.Port.Addr().String()
	if s.HTTP != nil {
		c.HTTP = s.HTTP.Addr().String()
	}
	if s.Plane.Address != "" {
		c.Admin, c.AdminPorts = s.Plane.Address, s.Plane.Ports
	}
	return c
}

// end closes the node so that it can be opened again. It writes no last checkpoint: the
// log has everything.
func (s *Server) end(cause error) error {
	s.Service.Suspend()
	if s.Replica != nil {
		s.Replica.WillStop()
	}
	s.Decider.Between(func(*decider.Cycle) error { return cause })
	<-s.Decider.Done()
	s.stopDisk()
	s.decisions.stop()
	err := errors.Join(within(s.Plane.Pause), within(s.closeHTTP), within(s.Port.Stop))
	s.Service.Close()
	if s.Replica != nil {
		s.Replica.Close()
	}
	s.Store.Settle()
	if s.Store.Log != nil && errors.Is(cause, replica.ErrReceived) {
		own := s.Store.Log.State()
		end, ended := s.Store.Log.End()
		if err = errors.Join(err, ended, s.Store.Close()); err == nil {
			if err := s.Dir.Replace(own, end); err != nil {
				s.Log.Warn("the state that was received is not taken over", "error", err)
			}
		}
	} else {
		err = errors.Join(err, s.Store.Close())
	}
	s.Store.Forget()
	return errors.Join(err, s.Dir.Close())
}
