package native

import (
	"maps"
	"time"

	"muster/client/spool"
)

// Adder counts in memory for a client, see [spool.Adder].
type Adder struct {
	adder  *spool.Adder
	client *Client
}

// OpenAdder makes an adder that writes each interval, 0 for a second, and returns its number.
func (c *Client) OpenAdder(interval time.Duration) (uint64, *Fault) {
	if interval < 0 || interval > timeoutMax {
		return 0, &Fault{Code: BadTimeout, What: "an interval that is out of range",
			Remedy: "give milliseconds from 0 to 86400000; 0 is the default of a second"}
	}
	a := &Adder{c.spool.Adder(interval), c}
	clients.Lock()
	defer clients.Unlock()
	clients.last++
	clients.adders[clients.last] = a
	return clients.last, nil
}

// FindAdder is the adder of a number.
func FindAdder(id uint64) (*Adder, *Fault) {
	clients.RLock()
	defer clients.RUnlock()
	if a, ok := clients.adders[id]; ok {
		return a, nil
	}
	return nil, &Fault{Code: Closed, What: "this adder or its client was closed", Remedy: "open a new one"}
}

// Add counts usage of a module in memory.
func (a *Adder) Add(module string, count int64) *Fault {
	return a.client.add(module, count, a.adder.Add)
}

// AddCode is [Client.AddCode] in memory.
func (a *Adder) AddCode(module, code string) (bool, *Fault) {
	return a.client.addCode(module, code, a.adder.AddCode)
}

// Attach is [spool.Adder.Attach].
func (a *Adder) Attach(module string, take func() uint64) bool {
	return a.adder.Attach(module, func() uint64 {
		sum := take()
		if sum > 0 {
			a.client.finished.Store(false)
		}
		return sum
	})
}

// Flush writes the sums to disk.
func (a *Adder) Flush() *Fault { return faultOf(a.adder.Flush(), DiskFailed) }

// CloseAdder writes the sums of an adder, and closes it.
func CloseAdder(id uint64) *Fault {
	a, bad := FindAdder(id)
	if bad != nil {
		return bad
	}
	forgetAdders(func(other *Adder) bool { return other == a })
	return faultOf(a.adder.Close(), DiskFailed)
}

func forgetAdders(which func(*Adder) bool) {
	clients.Lock()
	defer clients.Unlock()
	maps.DeleteFunc(clients.adders, func(_ uint64, a *Adder) bool { return which(a) })
}
