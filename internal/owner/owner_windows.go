package owner

// Hand does nothing: files inherit their folder's rights.
func Hand(string, string) error { return nil }

// HandInside does nothing, like [Hand].
func HandInside(string) error { return nil }

// CheckLink accepts every link, since no file is given away.
func CheckLink(string) error { return nil }

// HandToUser does nothing, like [Hand].
func HandToUser(string, string) error { return nil }

// Remedy says how this process gets a data directory that it may not use.
func Remedy(string) string { return "run this as an administrator, or as the user that owns it" }
