package client

import (
	"errors"
	"fmt"
	"strings"

	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
)

// Error is a licensing refusal: a stable code, the item it is about if any, and
// a text that says what to do [ERR-1].
type Error struct {
	Code protocol.Code
	// Item is "LicenseId/ItemId", or empty.
	Item string

	servedAt string // of code 100: where another node serves devices, host:port
	use      *Use   // of a check-in
	narrowed text   // in the place of the code's text, where the client knows more
	queued   queued // of code 120, for a check-in that waits
	reason   protocol.Reason
	cause    error // of code 125, where the client found it
}

// Unwrap returns why the client itself has refused a grant; nil for the refusal of a server.
func (e *Error) Unwrap() error { return e.cause }

// Use is what the refused check-in has asked for; nil for other refusals. It is only for muster itself.
func (e *Error) Use() *Use { return e.use }

// refusalOf is what a server answered to a check-in, or without use to another change.
func refusalOf(a *protocol.Answer, use *Use) *Error {
	if a.Code == protocol.ProductMismatch && use != nil {
		return &Error{Code: a.Code, use: use} // the item belongs to another product
	}
	return &Error{Code: a.Code, Item: string(a.ItemName), queued: queuedOf(a), reason: a.Reason, use: use}
}

// narrow picks the text that fits a code with several causes, by the use and the last grant; both may be nil.
func (e *Error) narrow(use *Use, g *license.Grant, now int64) {
	way := license.ChargeWay(0)
	if use != nil {
		way = use.ChargeWay
	}
	known := g != nil && e.Item == g.LicenseID+"/"+g.ItemID
	if known {
		way = g.ChargeWay
	}
	switch {
	case e.Code == protocol.LimitExceeded && way.Metered():
		e.narrowed = text{texts[e.Code].what, largerQuota}
	case e.Code == protocol.LimitExceeded && (way != 0 && way != license.Domain || e.queued.place != ""):
		e.narrowed = seatsTaken
	case e.Code == protocol.ValidationMismatch && use != nil && use.processName() != "":
		e.narrowed = text{texts[e.Code].what, fmt.Sprintf(sentences.AllowProcess, use.processName())}
	case e.Code == protocol.Expired && known && g.Expires != 0 && now >= g.GraceUntil:
		e.narrowed = text{"the license has expired", sentences.LicenseEndedRemedy}
	}
}

// Errors of a count that is not kept.
var (
	// ErrNoGrant means that there is no grant to count under.
	ErrNoGrant = errors.New(sentences.NoGrant + ": " + sentences.NoGrantRemedy)
	// ErrNoModule means that the grant does not have the module.
	ErrNoModule = errors.New("the module is not in the grant")
	// ErrCredit means that the device has used what the server had set aside for it [SCAN-4].
	ErrCredit = errors.New("no more can be used before the license server has the usage that waits: connect, and send it")
	// ErrCount means that a count is more than one line of a report may have.
	ErrCount = fmt.Errorf("at most %d can be counted at once", protocol.MaxLineCount)
)

func (e *Error) text() text { return explain(e.Code, e.reason, e.textOfCode()) }

func (e *Error) textOfCode() text {
	if e.narrowed != (text{}) {
		return e.narrowed
	}
	if t, ok := texts[e.Code]; ok {
		return e.withRequest(t)
	}
	return text{"the server refused", "ask the operator of the license server"}
}

// withRequest adds the value that the application asked for to the text of a mismatch.
func (e *Error) withRequest(t text) text {
	if e.use == nil {
		return t
	}
	switch value, option := e.use.mismatched(e.Code); {
	case e.Code == protocol.ProductMismatch && e.use.Product != "":
		t.what = fmt.Sprintf("the project has no license for %q", e.use.Product)
	case value != "":
		t.what = fmt.Sprintf(sentences.Passed, t.what, value)
	case option != "":
		t = text{fmt.Sprintf(sentences.NotPassed, option), fmt.Sprintf(sentences.NotPassedRemedy, option)}
	}
	return t
}

// mismatched is the value that a code refuses. option is its name if leaving it out causes that code.
func (u *Use) mismatched(code protocol.Code) (value, option string) {
	switch code {
	case protocol.VersionMismatch:
		if u.Version != 0 {
			value = fmt.Sprint(u.Version)
		}
		return value, "version"
	case protocol.DeploymentMismatch:
		return u.Deployment, "deployment"
	case protocol.EditionMismatch:
		return u.Edition, "edition"
	case protocol.NothingFits:
		return strings.Join(u.Modules, ", "), ""
	case protocol.UpdatesEnded:
		if u.Released == "" {
			return "", sentences.ReleasedOption
		}
	case protocol.DomainMismatch, protocol.ValidationMismatch:
		return u.Validation, ""
	}
	return "", ""
}

// What says what happened.
func (e *Error) What() string { return e.text().what }

// Remedy says what a person can do next.
func (e *Error) Remedy() string { return e.text().remedy }

// Error renders the refusal for a person.
func (e *Error) Error() string {
	t := e.text()
	if e.Item != "" {
		return fmt.Sprintf("%s (error %d, item %s): %s", t.what, e.Code, e.Item, t.remedy)
	}
	return fmt.Sprintf("%s (error %d): %s", t.what, e.Code, t.remedy)
}

// CodeOf returns the licensing code in an error, or OK if it is not a refusal.
func CodeOf(err error) protocol.Code {
	if e := (*Error)(nil); errors.As(err, &e) {
		return e.Code
	}
	return protocol.OK
}

type text struct{ what, remedy string }

// texts say what happened and what the person can do next.
var texts = map[protocol.Code]text{
	protocol.NotServing:         {"the license server is not serving now", "it is starting, stopping, a standby or out of disk space; try again in a minute, then ask the operator"},
	protocol.NoSuchProject:      {"the server has no such project", "ask the operator for a current license key"},
	protocol.WrongPassword:      {"the session password is wrong", "it was probably changed; ask the operator for a current license key"},
	protocol.DomainMismatch:     {"the domain is not licensed", "use a licensed domain; the operator can add one to the project, the vendor to the license"},
	protocol.NothingFits:        {"nothing in the project has the modules asked for", "ask for fewer modules at once, or have the operator import a license with them"},
	protocol.BadProjectID:       {"the project id is malformed", "copy the license key again, whole"},
	protocol.ProductMismatch:    {"the project has no license for this product", "have the operator import one, or use another project's key"},
	protocol.VersionMismatch:    {"the license does not cover this major version", "use a covered version, or ask the vendor for an upgrade"},
	protocol.DeploymentMismatch: {"the license is for another deployment type", "use it as licensed, or ask the vendor for this type"},
	protocol.EditionMismatch:    {"the license is for another edition", "use the licensed edition, or ask the vendor for this one"},
	protocol.Expired:            {"the license has expired, or does not serve this network", "have the operator import a renewed license file, or connect from a licensed network"},
	protocol.NotYetEffective:    {"the license is not effective yet", "wait for its start date, or ask the vendor for an earlier one"},
	protocol.InvalidItem:        {"the license item is revoked or not valid on this server", "have the operator look at the item's state, or ask the vendor"},
	protocol.ValidationMismatch: {"this application is not among those allowed by the project", "have the operator add its id or process name to the project"},
	protocol.ChargeWayMismatch:  {"the project has no license that is charged this way", "leave the charge way open, or have the operator import one"},
	protocol.LimitExceeded:      {"the license's quota is used up", "have the operator free seats where devices are counted, or get a larger quota from the vendor"},
	protocol.NoDefaultProject:   {"the organization is unknown or has no default project", "ask the operator for a license key with a project"},
	protocol.ProjectOfOther:     {"the project belongs to another organization", "copy the license key again, whole"},
	protocol.NoProjectGiven:     {"neither project nor organization was given", "copy the license key again, whole"},
	protocol.RequirementMissing: {"the license needs another one that is missing", "have the operator import the item it depends on"},
	protocol.UpdatesEnded:       {"this release of the application is newer than the license's updates", "use an earlier release, or ask the vendor to extend the updates"},
	protocol.BorrowNotLicensed:  {"the license does not allow borrowing a seat", "stay in reach of the license server, or ask the vendor for a license that allows it"},
	protocol.BorrowTooLong:      {"the license does not allow borrowing a seat for so long", "choose an earlier day"},
	protocol.MoreThanQuota:      {"more was asked for than the quota", "ask for fewer instances or modules, or raise the quota with the vendor"},
	protocol.TooManyMachines:    {"this user is on too many machines", "give the seat back on another machine, or ask the operator to free it"},
	protocol.Clone:              {"this device was copied: another one presents the same identity", "reset one copy's client state, then have the operator clear the device"},
	protocol.SeatFreed:          {"the operator freed this device's seat", "check in again"},
	protocol.ClientBlocked:      {"this device is blocked", "ask the operator of the license server"},
	protocol.ProjectDisabled:    {"the project is disabled", "ask the operator of the license server"},
	protocol.BorrowForbidden:    {"the operator does not allow borrowing seats in this project", "ask the operator of the license server"},
	protocol.NotAllowed:         {"this user or device is not on the project's allow list", "ask the operator of the license server"},
}
