// Package sentences has the events, reasons and remedies that all SDK cores share. See package sdkspec.
//
// Each %s is a value for [fmt.Sprintf], and the comment names it. A day is in UTC, as in 2027-03-01.
package sentences

// Events, and reasons why a client is not valid. A remedy follows its sentence.
const (
	// Renewed is the event after a new grant.
	Renewed = "the grant was renewed"
	// InGrace has the last day of the license and the last day of its grace.
	InGrace = "the license expired on %s; its last day of grace is %s"
	// QuotaUsedUp is the event when the answer to a report has that flag.
	QuotaUsedUp = "the license's quota is used up"
	// SeatsTaken replaces the general text of LIMIT_EXCEEDED where the item is known to count seats.
	SeatsTaken       = "all seats are taken"
	SeatsTakenRemedy = "wait for a seat or tokens, have the operator free seats, or get a larger quota from the vendor"
	// Queued has the position, from 1.
	Queued = "this device waits for a seat, at position %s of the queue"
	// QueuedRemedy is for a client that is not valid while it is in the queue.
	QueuedRemedy = "wait until a seat is free; the application then takes it"
	// NoSeatCameFree has the seconds waited and the last position.
	NoSeatCameFree = "no seat came free within %s s; this device was at position %s of the queue"

	// Passed has the text of a mismatch, and the value that the application asked for.
	Passed = "%s; the application passed \"%s\""
	// NotPassed replaces the text of a mismatch if the application left the option out. It has the option's name.
	NotPassed       = "the application passed no %s, but the license needs one"
	NotPassedRemedy = "pass the %s in the application's options"
	// ReleasedOption is that name for the day of the release.
	ReleasedOption = "\"released\" day"
	// AllowProcess is the remedy of VALIDATION_MISMATCH for an application that names no value. It has the name.
	AllowProcess = "have the operator add the process name \"%s\" to the project"
	// NameNotTested follows a check that has passed without a validation value.
	NameNotTested = "Not tested: only some process names, application ids or domains are served. Give yours as the validation value."
	// OwnDirectory is the remedy for files that belong to another user. It has the directory.
	OwnDirectory = "if the program ran as root before, run: sudo chown -R $USER '%s'"
	// ReadOnlyRemedy is the remedy for a directory on a read-only file system.
	ReadOnlyRemedy = "put the directory, or XDG_STATE_HOME, on a disk that can be written and outlasts a restart"
	// OthersLink is the error of root in a user's home.
	OthersLink       = "root does not follow another user's link"
	OthersLinkRemedy = "remove it, or run the program as that user"

	// NoGrant is the reason before the first check-in, and after a release.
	NoGrant       = "nothing was granted yet"
	NoGrantRemedy = "check in first"
	// SeatFreed is the reason after the operator has freed the seat, and a check-in was refused.
	SeatFreed       = "the operator freed this device's seat, and the license server gave it no new one"
	SeatFreedRemedy = "ask the operator for a seat, and check in again"
	// GrantTaken is the reason after another process of the directory has ended the grant.
	GrantTaken = "another program of this device gave the seat back"
	// GrantEnded has the moment, as in 2027-03-01 12:00:00.
	GrantEnded       = "the grant ended at %s UTC"
	GrantEndedRemedy = "check in again"
	// LicenseEnded has the last day.
	LicenseEnded       = "the license ended on %s"
	LicenseEndedRemedy = "have the operator import a renewed license file"
	// CreditUsed is the reason while nothing is left of the credit.
	CreditUsed       = "the device has used all that was set aside for it"
	CreditUsedRemedy = "connect to the license server, and send the waiting usage"
	// OtherMachine is the reason in a directory that was copied or moved.
	OtherMachine       = "the grant was given to another machine"
	OtherMachineRemedy = "check in: this machine needs a grant of its own"
	// FactsUnreadable has the names of the facts. Without them, the machine can't be told from another one.
	FactsUnreadable       = "the license is bound to this machine's %s, which can't be read now"
	FactsUnreadableRemedy = "let the application read the machine's ids, or run it as it ran when it was licensed"

	// DeviceLicenseEnded has the last day.
	DeviceLicenseEnded = "the device license ended on %s"
	// ClockWasAhead is added while the clock is before the license's end. It has the latest day and the clock's day.
	ClockWasAhead       = "this device's clock has shown %s, and now shows %s"
	ClockWasAheadRemedy = "if the clock was ahead, have the license reissued for this code; it takes no second seat"
	// OtherDirectory explains a device license for another device whose mark is that of this machine.
	OtherDirectory = "it is for this machine, but the application's directory is new or another one"
	// DeviceLicenseUsedUp is the reason while it has no uses left.
	DeviceLicenseUsedUp = "the device license has no uses left"
)

// Errors about modules and features [MOD-2].
const (
	// NoModuleRemedy follows a count for a module that the grant lacks.
	NoModuleRemedy = "count through a feature of this module, or ask for the module at the start"
	// TooManyFeatures has the limit.
	TooManyFeatures       = "a client holds at most %s features"
	TooManyFeaturesRemedy = "close a feature first"
	// FeatureNeedsStart is the error of a client that the application has opened step by step.
	FeatureNeedsStart       = "only a client that was started in one call has features"
	FeatureNeedsStartRemedy = "call start instead of open"
	// FeatureUnnamed is the error for an empty name.
	FeatureUnnamed       = "the feature's module is missing"
	FeatureUnnamedRemedy = "name it as the license does"
)

// Problems of the background work.
const (
	// Unsent is the problem of a program that ends without an answer from a server.
	Unsent = "usage is kept on disk for the next run"
	// WorkGoesOn follows the remedy of UNREACHABLE while the client is valid.
	WorkGoesOn = "work goes on while the grant is valid"
	// SeatKept follows a release beyond the license's FreeCap. Its code is LIMIT_EXCEEDED.
	SeatKept       = "the seat stays taken until its grant would have ended, as too many were freed in 30 days"
	SeatKeptRemedy = "have the operator free it later, or as soon as the vendor has raised FreeCap"
	// DirectoryDeleted has the path. The running program has written its state back.
	DirectoryDeleted       = "%s was deleted, and this program wrote its state back; other usage in it is lost"
	DirectoryDeletedRemedy = "keep cleaning tools away from this directory"
)

// Sentences for the buyer of a hosted license, who has an activation code [HOST-4]. The portal words its own refusals.
const (
	// CodeMissing is the error of a start without a code, if none is kept.
	CodeMissing       = "no activation code was entered"
	CodeMissingRemedy = "enter the code from your purchase"
	// CodeMistyped is for a text without an intact code. Its remedy has the portal's address.
	CodeMistyped       = "the activation code has a typing fault"
	CodeMistypedRemedy = "copy it again from your email, or ask for it at %s"
	// CodeNeedsPortal is for an application that gets a code and has no portal.
	CodeNeedsPortal = "this is an activation code, and the application names no portal to ask for its license key"
	// PortalAway has the portal's address.
	PortalAway       = "the activation server %s does not answer"
	PortalAwayRemedy = "connect to the internet, and try again"
	// PortalRedirects has the portal's address. The code is a secret, so it goes to no other address.
	PortalRedirects       = "the activation server %s redirects"
	PortalRedirectsRemedy = "update the program, or try another network"
	// KeptKeyFails has the error of a start with the license key or device license that was entered last.
	KeptKeyFails       = "the license that was entered last does not work (%s)"
	KeptKeyFailsRemedy = "try again, or enter a new one"
	// BuyerSeatsRemedy follows SeatsTaken. It has the buyer's page.
	BuyerSeatsRemedy = "free a device at %s"
	// BuyerSeatKeptRemedy follows SeatKept.
	BuyerSeatKeptRemedy = "ask the vendor to free it"
	// BuyerRemedy follows any other refusal. It has the buyer's page.
	BuyerRemedy = "see your license at %s"
)

// A host's refusals for the buyer, in the place of texts that speak of operators, projects or items [HOST-4].
const (
	// BuyerSeatsOrQuota is for a license with seats and uses: the refusal does not say which are gone.
	BuyerSeatsOrQuota = "all seats are taken, or the quota is used up"
	BuyerDeviceFreed  = "this device was removed from the license"
	BuyerNotAccepted  = "the license server does not accept this license now"
	BuyerOtherProduct = "the license is not for this product"
	BuyerNoModules    = "the license does not have the modules that this program needs"
	BuyerExpired      = "the license has expired"
	BuyerRevoked      = "the license is no longer valid"
	BuyerSuspended    = "the license is suspended"
	BuyerNotAllowed   = "this user or device may not use the license"

	BuyerTooManyMachines = "this user has the license on too many computers"
)
