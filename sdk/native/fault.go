package native

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"muster/client"
	"muster/client/spool"
	"muster/internal/code"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
)

// Fault is every error of this package.
type Fault struct {
	Code Code
	Item string // "LicenseId/ItemId" that it is about, or empty
	What string // what happened
	// Remedy is what a person can do next.
	Remedy string
}

// Error is both halves in one line.
func (f *Fault) Error() string { return f.What + ": " + f.Remedy }

// away says that no server was there that serves.
func (f *Fault) away() bool {
	return f.Code == Unreachable || f.Code == ServerBusy || f.Code == Code(protocol.NotServing)
}

func fault(code Code, what string) *Fault {
	return &Fault{Code: code, What: what, Remedy: remedies[code]}
}

// Panicked is the fault of a call that panicked.
func Panicked(text string) *Fault { return fault(Internal, "a fault in the license library: "+text) }

// remedies are those of the SDK's own codes.
var remedies = map[Code]string{
	BadOption:        "correct the option",
	BadCount:         "count from 1 to 1073741824 at once",
	BadTimeout:       "give milliseconds from 0 to 86400000; 0 is the default of 10 seconds",
	NotUTF8:          "convert the text to UTF-8",
	BadLicenseKey:    "copy the license key again as a whole, or ask the operator for a new one",
	NewerLicenseKey:  "update the application",
	BadVendorKey:     "pass the text of the vendor's public key file, whose name ends in .key.pub",
	UnknownVendorKey: "build the application with the vendor key that signed the license",
	NotGenuine:       "ask the vendor; the license server may have been tampered with",
	BadCode:          sentences.CodeMissingRemedy,
	BadDirectory:     "give a directory on a local disk that the application's user may write to",
	DiskFailed:       "free some space or repair the disk, and call again",
	SpoolFull:        sentences.CreditUsedRemedy,
	NewerFiles:       "update the application, or give it another directory",
	TooManyProcesses: "give this process a directory of its own",
	Copied:           "ask a person whether the other machine goes on, then open again with another choice for copies",
	Closed:           "open a new client",
	Forked:           "open a client in the child process",
	NoGrant:          sentences.NoGrantRemedy,
	GrantOver:        sentences.GrantEndedRemedy,
	NoSuchModule:     sentences.NoModuleRemedy,
	CreditUsed:       sentences.CreditUsedRemedy,
	Unreachable:      "check the network and the addresses of the license key",
	ServerBusy:       "try again later",
	ServerClock:      "have the operator set the license server's clock right",
	Internal:         "report this to the maker of the application",
}

// heldRemedy ends [spool.ErrHeld]. A directory of its own, the remedy of its code, would cost the process a seat.
const heldRemedy = "continue or end it if it is stopped, and call again"

// kinds are the errors of the Go SDK that have a code of their own. The first that an
// error wraps counts.
var kinds = []struct {
	err  error
	code Code
}{
	{spool.ErrClosed, Closed},
	{spool.ErrPortal, BadOption},
	{spool.ErrTaken, TooManyProcesses},
	{spool.ErrHeld, TooManyProcesses},
	{spool.ErrVersion, NewerFiles},
	{spool.ErrCopied, Copied},
	{spool.ErrFull, SpoolFull},
	{client.ErrNoGrant, NoGrant},
	{client.ErrNoModule, NoSuchModule},
	{client.ErrCount, BadCount},
	{client.ErrCredit, CreditUsed},
	{client.ErrUse, BadOption},
	{client.ErrUser, BadOption},
	{client.ErrNoServer, BadOption},
	{client.ErrFIPSOnly, BadOption},
	{client.ErrServerClock, ServerClock},
	{client.ErrServerBusy, ServerBusy},
	{client.ErrCrowded, ServerBusy},
	{spool.ErrGrantOver, GrantOver},
	{spool.ErrElsewhere, Copied},
	{client.ErrNotKept, DiskFailed},
	{license.ErrGrant, NotGenuine},
	{context.DeadlineExceeded, Unreachable},
}

// faultOf finds the code of an error of the Go SDK; otherwise is that of all others.
func faultOf(err error, otherwise Code) *Fault {
	if err == nil {
		return nil
	}
	if panicked := (*Fault)(nil); errors.As(err, &panicked) {
		return panicked
	}
	if words := (*spool.BuyerError)(nil); errors.As(err, &words) {
		return buyerFault(words)
	}
	if refusal := (*client.Error)(nil); errors.As(err, &refusal) {
		return &Fault{Code(refusal.Code), refusal.Item, refusal.What(), refusal.Remedy()}
	}
	code := otherwise
	for _, kind := range kinds {
		if errors.Is(err, kind.err) {
			code = kind.code
			break
		}
	}
	if path := (*fs.PathError)(nil); code == otherwise && errors.As(err, &path) {
		code = DiskFailed
	}
	if code == NotGenuine && license.KindOf(err) == license.UnknownKey {
		code = UnknownVendorKey
	}
	if reason := (*spool.NotValid)(nil); errors.As(err, &reason) {
		return &Fault{code, reason.Item, plain(err), reason.Remedy}
	}
	for _, remedy := range []string{sentences.DirectoryDeletedRemedy, sentences.ReadOnlyRemedy} {
		if what, found := strings.CutSuffix(plain(err), ": "+remedy); found {
			return &Fault{Code: BadDirectory, What: what, Remedy: remedy}
		}
	}
	if errors.Is(err, spool.ErrFeature) {
		return splitRemedy(BadOption, err)
	}
	if errors.Is(err, spool.ErrHeld) {
		return &Fault{Code: code, What: withoutRemedy(plain(err)), Remedy: heldRemedy}
	}
	if errors.Is(err, client.ErrNoServer) {
		return &Fault{Code: code, What: plain(err), Remedy: "leave this call out under a device license"}
	}
	return fault(code, withoutRemedy(plain(err)))
}

// splitRemedy is the fault of an error whose text ends with its remedy.
func splitRemedy(code Code, err error) *Fault {
	text := plain(err)
	cut := strings.LastIndex(text, ": ")
	return &Fault{Code: code, What: text[:cut], Remedy: text[cut+2:]}
}

// buyerFault is a failure under an activation code.
func buyerFault(words *spool.BuyerError) *Fault {
	f := &Fault{Code: Unreachable, What: words.What, Remedy: words.Remedy}
	if refusal := (*client.Error)(nil); errors.As(words, &refusal) {
		f.Code, f.Item = Code(refusal.Code), refusal.Item
	} else if errors.Is(words, spool.ErrBadCode) {
		f.Code = BadCode
	}
	return f
}

// forLog is the fault without the address of the buyer's page, which has his activation code. f may be nil.
func (f *Fault) forLog() *Fault {
	if f == nil {
		return nil
	}
	return &Fault{f.Code, f.Item, code.Hide(f.What), code.Hide(f.Remedy)}
}

// ownRemedies end errors of the Go SDK whose codes have the same remedy in other words.
var ownRemedies = strings.NewReplacer(
	": "+sentences.NoModuleRemedy, "",
	": check in first", "", ": connect, and send it", "", ": connect, and send them", "",
	"; copy it again as a whole", "", "; try again later", "", "; check in later", "",
	": have the operator set it right", "", ": connect to them, or give this process a directory of its own", "",
	"; copy the license key or the device license again as a whole", "", ": "+heldRemedy, "",
)

// withoutRemedy keeps a fault from saying its remedy twice.
func withoutRemedy(text string) string { return ownRemedies.Replace(text) }

// plain is an error's text without the name of the package that made it.
func plain(err error) string {
	text := err.Error()
	for _, head := range []string{"client: ", "license server: "} {
		text = strings.TrimPrefix(text, head)
	}
	return printable(text)
}

// printable is a text in UTF-8: a proxy's page may be quoted in it.
func printable(text string) string { return strings.ToValidUTF8(text, "\ufffd") }

var keyFields = []string{"license key", "device license"}

// keyFault is why a license key can't be read.
func keyFault(err error) *Fault {
	if license.KindOf(err) == license.UnsupportedVersion {
		return fault(NewerLicenseKey, "the license key was made by a newer version of muster")
	}
	f := fault(BadLicenseKey, withoutRemedy(plain(err)))
	if strings.HasSuffix(f.What, sentences.CodeNeedsPortal) {
		f.Remedy = "start the client in one call, with the option portal"
	}
	return f
}

// Explain gives the code of an error of the Go SDK, also of one about a license key.
func Explain(err error) *Fault { return explain(err, Unreachable) }

// explain is faultOf for an error that may be about the license key.
func explain(err error, otherwise Code) *Fault {
	if f := (*Fault)(nil); errors.As(err, &f) {
		return f
	}
	bad := (*license.Error)(nil)
	if errors.As(err, &bad) && slices.Contains(keyFields, bad.Field) && !errors.Is(err, client.ErrNoAnswer) {
		return keyFault(err)
	}
	return faultOf(err, otherwise)
}

// Code says what is wrong. Those from 100 on are the license server's [protocol.Code];
// those below are the SDK's own. Values are frozen: applications test for them.
type Code int32

// The SDK's own codes. muster.h explains each to the developer of an application.
const (
	OK               Code = 0
	NullArgument     Code = 1
	StructSize       Code = 2
	NotUTF8          Code = 3
	BadOption        Code = 4
	BadCount         Code = 5
	BadTimeout       Code = 6
	BadLicenseKey    Code = 10
	NewerLicenseKey  Code = 11
	BadVendorKey     Code = 12
	UnknownVendorKey Code = 13
	NotGenuine       Code = 14
	BadCode          Code = 15
	BadDirectory     Code = 20
	DiskFailed       Code = 21
	SpoolFull        Code = 22
	NewerFiles       Code = 23
	TooManyProcesses Code = 24
	Copied           Code = 25
	Closed           Code = 30
	Forked           Code = 31
	NoGrant          Code = 40
	GrantOver        Code = 41
	NoSuchModule     Code = 42
	CreditUsed       Code = 43
	Unreachable      Code = 50
	ServerBusy       Code = 51
	ServerClock      Code = 52
	Internal         Code = 99
)

// names are the codes as muster.h has them, without MUSTER_.
var names = map[Code]string{
	OK: "OK", NullArgument: "NULL_ARGUMENT", StructSize: "STRUCT_SIZE", NotUTF8: "NOT_UTF8", BadOption: "BAD_OPTION",
	BadCount: "BAD_COUNT", BadTimeout: "BAD_TIMEOUT", BadLicenseKey: "BAD_LICENSE_KEY", NewerLicenseKey: "NEWER_LICENSE_KEY",
	BadVendorKey: "BAD_VENDOR_KEY", UnknownVendorKey: "UNKNOWN_VENDOR_KEY", NotGenuine: "NOT_GENUINE",
	BadCode:      "BAD_CODE",
	BadDirectory: "BAD_DIRECTORY", DiskFailed: "DISK_FAILED", SpoolFull: "SPOOL_FULL", NewerFiles: "NEWER_FILES",
	TooManyProcesses: "TOO_MANY_PROCESSES", Copied: "COPIED", Closed: "CLOSED", Forked: "FORKED", NoGrant: "NO_GRANT",
	GrantOver: "GRANT_OVER", NoSuchModule: "NO_SUCH_MODULE", CreditUsed: "CREDIT_USED", Unreachable: "UNREACHABLE", ServerBusy: "SERVER_BUSY",
	ServerClock: "SERVER_CLOCK", Internal: "INTERNAL",

	Code(protocol.NotServing):         "NOT_SERVING",
	Code(protocol.NoSuchProject):      "NO_SUCH_PROJECT",
	Code(protocol.WrongPassword):      "WRONG_PASSWORD",
	Code(protocol.DomainMismatch):     "DOMAIN_MISMATCH",
	Code(protocol.NothingFits):        "NOTHING_FITS",
	Code(protocol.BadProjectID):       "BAD_PROJECT_ID",
	Code(protocol.ProductMismatch):    "PRODUCT_MISMATCH",
	Code(protocol.VersionMismatch):    "VERSION_MISMATCH",
	Code(protocol.DeploymentMismatch): "DEPLOYMENT_MISMATCH",
	Code(protocol.EditionMismatch):    "EDITION_MISMATCH",
	Code(protocol.Expired):            "EXPIRED",
	Code(protocol.NotYetEffective):    "NOT_YET_EFFECTIVE",
	Code(protocol.InvalidItem):        "INVALID_ITEM",
	Code(protocol.ValidationMismatch): "VALIDATION_MISMATCH",
	Code(protocol.ChargeWayMismatch):  "CHARGE_WAY_MISMATCH",
	Code(protocol.LimitExceeded):      "LIMIT_EXCEEDED",
	Code(protocol.NoDefaultProject):   "NO_DEFAULT_PROJECT",
	Code(protocol.ProjectOfOther):     "PROJECT_OF_OTHER",
	Code(protocol.NoProjectGiven):     "NO_PROJECT_GIVEN",
	Code(protocol.RequirementMissing): "REQUIREMENT_MISSING",
	Code(protocol.UpdatesEnded):       "UPDATES_ENDED",
	Code(protocol.BorrowNotLicensed):  "BORROW_NOT_LICENSED",
	Code(protocol.BorrowTooLong):      "BORROW_TOO_LONG",
	Code(protocol.MoreThanQuota):      "MORE_THAN_QUOTA",
	Code(protocol.TooManyMachines):    "TOO_MANY_MACHINES",
	Code(protocol.Clone):              "CLONE",
	Code(protocol.SeatFreed):          "SEAT_FREED",
	Code(protocol.ClientBlocked):      "CLIENT_BLOCKED",
	Code(protocol.ProjectDisabled):    "PROJECT_DISABLED",
	Code(protocol.BorrowForbidden):    "BORROW_FORBIDDEN",
	Code(protocol.NotAllowed):         "NOT_ALLOWED",
}

// Name is the code's name, such as "LIMIT_EXCEEDED"; "UNKNOWN" for one that a newer
// server has sent.
func (c Code) Name() string {
	if name, ok := names[c]; ok {
		return name
	}
	return "UNKNOWN"
}

// Codes are all codes, in order.
func Codes() []Code { return slices.Sorted(maps.Keys(names)) }
