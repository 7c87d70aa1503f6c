package quota

// Stock is a quota as one project sees it, in seats or uses [PRJ-7].
type Stock struct {
	Limit    uint64 // that all projects together may take
	Taken    uint64 // by all projects
	Reserved uint64 // for other projects, and not taken by them

	Capped bool
	Cap    uint64
	Own    uint64 // the project's part of Taken
}

// Left is how much more the project can take.
func (s Stock) Left() uint64 {
	left := Above(s.Limit, s.Taken+s.Reserved)
	if s.Capped {
		return min(left, Above(s.Cap, s.Own))
	}
	return left
}

// Has reports whether there is room for n more.
func (s Stock) Has(n uint64) bool { return n <= s.Left() }

// Overdrawn reports whether the project has taken something, and more is taken than the limits leave.
func (s Stock) Overdrawn() bool {
	return s.Own > 0 && (s.Taken+s.Reserved > s.Limit || s.Capped && s.Own > s.Cap)
}

// Within is the stock under another limit, such as the quota without its tolerance.
func (s Stock) Within(limit uint64) Stock {
	s.Limit = limit
	return s
}
