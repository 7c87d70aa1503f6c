package machine

// BootClock is the time since the machine started, sleep included. Users cannot set it. A simulation replaces it before
// it makes any client.
var BootClock = bootClock
