package engine

import "muster/engine/catalog"

// The last use of each old session password is kept to the minute, so that an operator can end its grace period
// safely [PRJ-3].

func passwordUseKey(project, generation uint32) counterKey {
	return counterKey{project: project, module: uint16(generation), span: spanPasswordUse}
}

// noteOldPassword notes a request under a replaced password.
func (c *Core) noteOldPassword(p *catalog.Project, generation uint32) {
	if p.GenerationValid(generation, c.now) {
		c.counters.raiseMark(passwordUseKey(p.Ordinal, generation), 0, c.second-c.second%60)
	}
}

// PasswordUsed returns the minute, in unix seconds, of the last request under an old password since it was replaced.
// It returns 0 if there was none.
func (c *Core) PasswordUsed(project, generation uint32) int64 {
	return int64(c.counters.value(passwordUseKey(project, generation), 0))
}
