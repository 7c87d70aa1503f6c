package machine

import (
	"path/filepath"
	"slices"
)

// diskSerials are the serial numbers of the fixed disks that tell one to everybody, in the order of the disks' names.
func diskSerials() (serials []string) {
	disks, _ := filepath.Glob("/sys/block/*")
	slices.Sort(disks)
	for _, disk := range disks {
		if firstOf(filepath.Join(disk, "removable")) == "1" {
			continue
		}
		if serial := firstOf(filepath.Join(disk, "device/wwid"), filepath.Join(disk, "wwid"), filepath.Join(disk, "device/serial"), filepath.Join(disk, "serial")); !isPlaceholder(serial) {
			serials = append(serials, serial)
		}
	}
	return serials
}

// publicSerial is the first serial number that every user may read: that of an ARM board, or of a disk.
func publicSerial() string { return serial(firstOf(deviceTreeSerial), first(diskSerials())) }
