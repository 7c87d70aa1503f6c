package machine

import "testing"

// playRoot makes this a process that reads the board's serial number, and returns its reading.
func playRoot(t *testing.T, disk string) Facts {
	parts, reading := made("id", "cpu", []string{"board"}, []string{"card"})
	parts.addPublicSerial(disk)
	device, present := Device, Present
	t.Cleanup(func() { Device, Present = device, present })
	Device, Present = func() Facts { return reading }, func() Parts { return parts }
	return reading
}

func TestSudo(t *testing.T) { // [ALONE-3]
	root := playRoot(t, "disk")
	_, user := made("id", "cpu", []string{"disk"}, []string{"card"})
	t.Setenv("SUDO_UID", "")
	if Application() != root {
		t.Error("a service of root does not use the board")
	}
	t.Setenv("SUDO_UID", "1000")
	if Application() != user {
		t.Error("the facts under sudo are not those of the user")
	}
	if Present().Like(root, Application()) != root {
		t.Error("a license that is bound to the board does not find it under sudo")
	}
	root = playRoot(t, "")
	if Application() != root {
		t.Error("a machine whose disk has no serial number does not use the board")
	}
}
