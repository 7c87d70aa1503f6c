package diskspace

import "golang.org/x/sys/windows"

func measure(dir string) (space Space, err error) {
	path, err := windows.UTF16PtrFromString(dir)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(path, &space.Free, &space.Total, nil)
	}
	return space, err
}
