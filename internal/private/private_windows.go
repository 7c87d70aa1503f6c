package private

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Remedy is the command by which an administrator mends a directory for which Keep fails.
func Remedy(dir string) string {
	return `icacls "` + dir + `" /inheritance:r /grant "*S-1-5-32-544:(OI)(CI)F" /T`
}

// trusted always have access: the system, administrators, and a file's creator and owner.
var trusted = []string{"S-1-5-18", "S-1-5-32-544", "S-1-3-0", "S-1-3-4"}

// servicePrefix begins the ids of the accounts of services.
const servicePrefix = "S-1-5-80-"

// Keep takes a file or directory from everybody but this user, services that were let in by
// [Give], and administrators, and says whether others could get at it.
func Keep(path string) (open bool, err error) {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return false, fmt.Errorf("who runs this program: %w", err)
	}
	me := user.User.Sid.String()
	sids, err := allowed(path)
	if err != nil {
		return false, err
	}
	keep := []string{me}
	for _, sid := range sids {
		switch {
		case sid == me || slices.Contains(trusted, sid):
		case strings.HasPrefix(sid, servicePrefix):
			keep = append(keep, sid)
		default:
			open = true
		}
	}
	if !open {
		return false, nil
	}
	return true, Give(path, keep...)
}

// allowed are the ids of those whom the access control list of a file lets in.
func allowed(path string) (sids []string, err error) {
	descriptor, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return nil, &os.PathError{Op: "read who may open", Path: path, Err: err}
	}
	list, _, err := descriptor.DACL()
	if err != nil || list == nil { // without a list, everybody may
		return []string{"S-1-1-0"}, nil
	}
	for i := range uint32(list.AceCount) {
		var entry *windows.ACCESS_ALLOWED_ACE
		if err := windows.GetAce(list, i, &entry); err != nil {
			return nil, &os.PathError{Op: "read who may open", Path: path, Err: err}
		}
		if entry.Header.AceType != windows.ACCESS_DENIED_ACE_TYPE {
			sids = append(sids, (*windows.SID)(unsafe.Pointer(&entry.SidStart)).String())
		}
	}
	return sids, nil
}

// Give lets the accounts of these ids and administrators do everything with a file or
// directory and its contents, and gives no other user access.
func Give(path string, sids ...string) error {
	list := "D:P"
	for _, sid := range append([]string{"SY", "BA"}, sids...) {
		list += "(A;OICI;FA;;;" + sid + ")"
	}
	descriptor, err := windows.SecurityDescriptorFromString(list)
	if err != nil {
		return fmt.Errorf("access control list %s: %w", list, err)
	}
	dacl, _, err := descriptor.DACL()
	if err == nil {
		err = windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT,
			windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, dacl, nil)
	}
	if err != nil {
		return &os.PathError{Op: "say who may open", Path: path, Err: err}
	}
	return nil
}
