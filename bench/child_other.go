//go:build !linux

package bench

func (c *Child) start(cpu int) error { return Pinned(cpu, c.cmd.Start) }
