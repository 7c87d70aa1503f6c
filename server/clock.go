package server

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"time"

	"muster/storage"
)

// correctionFile holds the rest of a correction of the clock, such as "9m30s". Without it, a restart would apply the
// rest at once, and end the seats that are held [SEAT-7].
const correctionFile = "clock-correction"

// startClock lets the clock go on from the last decision. A missing or damaged file means no correction.
func (s *Server) startClock() {
	text, _ := os.ReadFile(s.Path(correctionFile))
	s.storedCorrection, _ = time.ParseDuration(strings.TrimSpace(string(text)))
	s.Clock.Start(s.Store.Core.UnixNano(), s.storedCorrection)
}

// storeCorrection keeps the file up to date, to the second.
func (s *Server) storeCorrection() {
	rest := s.Clock.Correction().Round(time.Second)
	if rest == s.storedCorrection {
		return
	}
	var err error
	if rest == 0 {
		err = os.Remove(s.Path(correctionFile))
	} else {
		err = storage.WriteFile(s.Path(correctionFile), []byte(rest.String()+"\n"))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.Notices.Tell(slog.LevelWarn, "clock", 1, "the correction of the clock could not be stored, so a restart "+
			"would apply it at once; check the disk of the data directory", "error", err)
		return
	}
	s.storedCorrection = rest
}
