package machine

import "os"

// Application reads the facts for an application: those of [Device], but under sudo those of the user who called sudo.
// That user can't read the board's serial number on Linux, and a device code made with sudo must fit their application.
// Other processes of root keep the board, which tells clones of a virtual machine apart better than a disk does.
func Application() Facts {
	if os.Getenv("SUDO_UID") == "" {
		return Device()
	}
	return Present().forAnyUser(Device())
}

// forAnyUser puts the serial number that every user can read into a reading, if the machine has one.
func (p Parts) forAnyUser(reading Facts) Facts {
	return p.Choose(reading, func(i int, part Fact) bool { return i == BoardSerial && part == p.publicSerial })
}

// addPublicSerial adds the serial number that every user can read.
func (p *Parts) addPublicSerial(value string) {
	var f Facts
	f.Set(BoardSerial, value)
	p.publicSerial = f[BoardSerial]
	p.Add(BoardSerial, value)
}
