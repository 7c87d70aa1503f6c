package server

import (
	"cmp"
	"os"
	"path/filepath"
)

// ServiceData is the data directory of the service.
var ServiceData = filepath.Join(cmp.Or(os.Getenv("ProgramData"), `C:\ProgramData`), "muster", "data")

// ServiceSettings is the file with the service's settings.
var ServiceSettings = filepath.Join(filepath.Dir(ServiceData), "muster.yaml")

// DataDefault is the data directory unless another one is given.
var DataDefault = ServiceData

// openFilesMax is not known: there is no limit that matters here.
func openFilesMax() uint64 { return 0 }
