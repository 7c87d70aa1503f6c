package machine

import (
	"encoding/binary"
	"net"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/registry"
)

func read() [count]string {
	return [count]string{
		MachineID:   registered(`SOFTWARE\Microsoft\Cryptography`, "MachineGuid"),
		CPU:         registered(`HARDWARE\DESCRIPTION\System\CentralProcessor\0`, "VendorIdentifier", "Identifier", "ProcessorNameString"),
		BoardSerial: smbiosSerial(firmwareTable()),
		MAC:         first(cards()),
	}
}

// registered is what the registry says about this machine.
func registered(path string, names ...string) string {
	key, err := registry.OpenKey(registry.LOCAL_MACHINE, path, registry.QUERY_VALUE|registry.WOW64_64KEY)
	if err != nil {
		return ""
	}
	defer key.Close()
	var values []string
	for _, name := range names {
		if value, _, err := key.GetStringValue(name); err == nil {
			values = append(values, strings.TrimSpace(value))
		}
	}
	return strings.Join(values, ";")
}

var getSystemFirmwareTable = windows.NewLazySystemDLL("kernel32.dll").NewProc("GetSystemFirmwareTable")

// firmwareTable is the SMBIOS table. Nobody needs rights for it.
func firmwareTable() []byte {
	const (
		provider = 'R'<<24 | 'S'<<16 | 'M'<<8 | 'B'
		header   = 8 // versions, and the length of the table in 4 bytes
	)
	size, _, _ := getSystemFirmwareTable.Call(provider, 0, 0, 0)
	if size <= header {
		return nil
	}
	b := make([]byte, size)
	if n, _, _ := getSystemFirmwareTable.Call(provider, 0, uintptr(unsafe.Pointer(&b[0])), size); n != size {
		return nil
	}
	return b[header:min(len(b), header+int(binary.LittleEndian.Uint32(b[4:])))]
}

// cards are the hardware addresses of the physical network cards, as they came from their makers, lowest first.
func cards() []string {
	const hardware = 1 // in InterfaceAndOperStatusFlags: the interface is a network card
	interfaces, _ := net.Interfaces()
	var found []string
	for _, i := range interfaces {
		row := windows.MibIfRow2{InterfaceIndex: uint32(i.Index)}
		if windows.GetIfEntry2Ex(windows.MibIfEntryNormalWithoutStatistics, &row) != nil {
			continue
		}
		address := net.HardwareAddr(row.PermanentPhysicalAddress[:min(row.PhysicalAddressLength, 6)])
		if row.InterfaceAndOperStatusFlags&hardware != 0 && len(address) == 6 {
			found = append(found, address.String())
		}
	}
	slices.Sort(found)
	return found
}
