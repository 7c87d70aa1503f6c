package backups

import (
	"os"
	"syscall"
)

func dirIDOf(path string) (dirID, error) {
	dir, err := os.Open(path)
	if err != nil {
		return dirID{}, err
	}
	defer dir.Close()
	var info syscall.ByHandleFileInformation
	if err := syscall.GetFileInformationByHandle(syscall.Handle(dir.Fd()), &info); err != nil {
		return dirID{}, &os.PathError{Op: "identify", Path: path, Err: err}
	}
	number := uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow)
	return dirID{Disk: uint64(info.VolumeSerialNumber), Number: number}, nil
}
