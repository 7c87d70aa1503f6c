package released

import (
	"context"
	"time"

	"muster"
	"muster/client"
	"muster/client/deviceqr"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
)

// These are the Go names that the user docs or the examples of a release show, each with its type. Applications rely on
// them. If this file no longer compiles, restore the name or its type: don't change the line. Other names may change.

// Package muster.
var (
	_ *spool.App                                                          = new(muster.App)
	_ func(error) protocol.Code                                           = muster.CodeOf
	_ func(string, ...muster.Option) (license.DeviceCode, error)          = muster.DeviceCode
	_ error                                                               = muster.ErrBadCode
	_ error                                                               = muster.ErrCopied
	_ *spool.Event                                                        = new(muster.Event)
	_ protocol.Code                                                       = muster.LimitExceeded
	_ *spool.Option                                                       = new(muster.Option)
	_ func(string, string, string, ...muster.Option) (*muster.App, error) = muster.Start
	_ *spool.StartOptions                                                 = new(muster.StartOptions)
	_ *client.Wait                                                        = new(muster.Wait)
	_ func() muster.Option                                                = muster.WithCloseAtSignal
	_ func(...string) muster.Option                                       = muster.WithModules
	_ func(string) muster.Option                                          = muster.WithPortal
	_ func(string) muster.Option                                          = muster.WithReleased
	_ func(string) muster.Option                                          = muster.WithUser
	_ func(uint32) muster.Option                                          = muster.WithVersion
	_ func(time.Duration) muster.Option                                   = muster.WithWait
	_ func(time.Duration, func(int)) muster.Option                        = muster.WithWaitForSeat
)

// Package muster/client.
var (
	_ func(context.Context, client.CheckOptions) (*client.Diagnosis, error) = client.Check
	_ func(error) protocol.Code                                             = client.CodeOf
	_ func() (license.UUID, error)                                          = client.HardBound
	_ func(client.Options) (*client.Client, error)                          = client.New
	_ client.Options
	_ client.Use
	_ client.Wait

	_ func(*client.Client, context.Context, ...client.Count) (string, error) = (*client.Client).ReportForReceipt
	_ string                                                                 = client.CheckOptions{}.LicenseKey
	_ func(client.State) error                                               = client.Options{}.Keep
	_ string                                                                 = client.Use{}.Product
	_ uint32                                                                 = client.Use{}.Version
	_ string                                                                 = client.Use{}.Edition
	_ string                                                                 = client.Use{}.Deployment
	_ []string                                                               = client.Use{}.Modules
	_ license.ChargeWay                                                      = client.Use{}.ChargeWay
	_ string                                                                 = client.Use{}.Validation
	_ uint32                                                                 = client.Use{}.Instances
	_ string                                                                 = client.Use{}.Released
	_ time.Duration                                                          = client.Wait{}.For
	_ func(int)                                                              = client.Wait{}.Position
)

// Package muster/client/deviceqr.
var (
	_ func(license.DeviceCode, string) (*deviceqr.Picture, error) = deviceqr.New

	_ func(*deviceqr.Picture) string = (*deviceqr.Picture).Terminal
)

// Package muster/client/spool.
var (
	_ spool.Adder
	_ spool.App
	_ func(context.Context, client.CheckOptions, string) (*client.Diagnosis, error)         = spool.Check
	_ func(context.Context, client.CheckOptions, string, string) (*client.Diagnosis, error) = spool.CheckWithPortal
	_ spool.CopyChoice                                                                      = spool.CopyAsks
	_ spool.CopyChoice                                                                      = spool.CopyContinues
	_ spool.CopyChoice                                                                      = spool.CopyIsNew
	_ func(string, string) (string, error)                                                  = spool.DefaultDir
	_ func(string, ...spool.Option) (license.DeviceCode, error)                             = spool.DeviceCode
	_ error                                                                                 = spool.ErrBadCode
	_ error                                                                                 = spool.ErrCopied
	_ func(spool.Options) (*spool.Spool, error)                                             = spool.Open
	_ spool.Options
	_ func(string, string, string, ...spool.Option) (*spool.App, error) = spool.Start
	_ spool.StartOptions
	_ func(string) (*license.KeyRing, error)      = spool.VendorKeys
	_ func() spool.Option                         = spool.WithCloseAtSignal
	_ func(...string) spool.Option                = spool.WithModules
	_ func(string) spool.Option                   = spool.WithPortal
	_ func(string) spool.Option                   = spool.WithReleased
	_ func(string) spool.Option                   = spool.WithUser
	_ func(uint32) spool.Option                   = spool.WithVersion
	_ func(time.Duration) spool.Option            = spool.WithWait
	_ func(time.Duration, func(int)) spool.Option = spool.WithWaitForSeat

	_ func(*spool.Adder, string, uint32) error                                 = (*spool.Adder).Add
	_ func(*spool.Adder, string, string) (bool, error)                         = (*spool.Adder).AddCode
	_ func(*spool.Adder) error                                                 = (*spool.Adder).Flush
	_ func(*spool.Adder) error                                                 = (*spool.Adder).Close
	_ *spool.Spool                                                             = spool.App{}.Spool
	_ func(*spool.App) error                                                   = (*spool.App).Close
	_ spool.EventKind                                                          = spool.Event{}.Kind
	_ string                                                                   = spool.Event{}.Text
	_ string                                                                   = spool.Options{}.Dir
	_ string                                                                   = spool.Options{}.LicenseKey
	_ *license.KeyRing                                                         = spool.Options{}.Vendor
	_ client.Use                                                               = spool.Options{}.Use
	_ string                                                                   = spool.Options{}.Label
	_ string                                                                   = spool.Options{}.User
	_ license.UUID                                                             = spool.Options{}.UUID
	_ spool.CopyChoice                                                         = spool.Options{}.Copied
	_ time.Duration                                                            = spool.Options{}.Timeout
	_ func(context.Context, *protocol.Request) (*protocol.Answer, error)       = spool.Options{}.Exchange
	_ func(*spool.Spool, time.Duration) *spool.Adder                           = (*spool.Spool).Adder
	_ func(*spool.Spool) license.DeviceCode                                    = (*spool.Spool).DeviceCode
	_ func(*spool.Spool, string, string) (bool, error)                         = (*spool.Spool).AddCode
	_ func(*spool.Spool) (uint64, bool)                                        = (*spool.Spool).Left
	_ func(*spool.Spool) bool                                                  = (*spool.Spool).Elsewhere
	_ func(*spool.Spool) <-chan spool.Event                                    = (*spool.Spool).Events
	_ func(*spool.Spool, context.Context, time.Time) (*license.Grant, error)   = (*spool.Spool).Borrow
	_ func(*spool.Spool) bool                                                  = (*spool.Spool).Borrowed
	_ func(*spool.Spool) error                                                 = (*spool.Spool).Reason
	_ func(*spool.Spool, context.Context) error                                = (*spool.Spool).Release
	_ func(*spool.Spool) error                                                 = (*spool.Spool).SeatKept
	_ func(*spool.Spool) (uint64, bool)                                        = (*spool.Spool).Remaining
	_ func(*spool.Spool, context.Context, func(error))                         = (*spool.Spool).Run
	_ func(*spool.Spool) error                                                 = (*spool.Spool).Damaged
	_ func(*spool.Spool) uint64                                                = (*spool.Spool).Unsent
	_ func(*spool.Spool) license.UUID                                          = (*spool.Spool).UUID
	_ func(*spool.Spool) bool                                                  = (*spool.Spool).Valid
	_ func(*spool.Spool) *license.Grant                                        = (*spool.Spool).Grant
	_ func(*spool.Spool) time.Time                                             = (*spool.Spool).RenewAt
	_ func(*spool.Spool) time.Time                                             = (*spool.Spool).Now
	_ func(*spool.Spool, context.Context) (*license.Grant, error)              = (*spool.Spool).CheckIn
	_ func(*spool.Spool, string, uint32) error                                 = (*spool.Spool).Add
	_ func(*spool.Spool, context.Context) error                                = (*spool.Spool).Send
	_ func(*spool.Spool)                                                       = (*spool.Spool).Hurry
	_ func(*spool.Spool, context.Context) error                                = (*spool.Spool).Finish
	_ func(*spool.Spool) error                                                 = (*spool.Spool).Close
	_ func(*spool.Spool, context.Context, client.Wait) (*license.Grant, error) = (*spool.Spool).WaitForSeat
	_ spool.Options                                                            = spool.StartOptions{}.Options
	_ func(error)                                                              = spool.StartOptions{}.Problem
	_ bool                                                                     = spool.StartOptions{}.Manual
	_ time.Duration                                                            = spool.StartOptions{}.Wait
	_ client.Wait                                                              = spool.StartOptions{}.Seat
	_ bool                                                                     = spool.StartOptions{}.AtSignal
	_ context.Context                                                          = spool.StartOptions{}.Context
	_ string                                                                   = spool.StartOptions{}.Portal
)

// Package muster/license.
var (
	_ license.ChargeWay
	_ license.DeviceCode
	_ license.Every
	_ license.Grant
	_ license.GrantFlags = license.GrantBorrowed
	_ license.GrantFlags = license.GrantDeviceLicense
	_ license.GrantFlags = license.GrantInGrace
	_ license.KeyRing
	_ func([]byte) (license.PublicKey, error) = license.ParsePublicKey
	_ license.UUID
	_ license.Values

	_ string                                          = license.Grant{}.Project
	_ string                                          = license.Grant{}.LicenseID
	_ string                                          = license.Grant{}.ItemID
	_ license.ChargeWay                               = license.Grant{}.ChargeWay
	_ license.GrantFlags                              = license.Grant{}.Flags
	_ uint32                                          = license.Grant{}.Instances
	_ int64                                           = license.Grant{}.Issued
	_ int64                                           = license.Grant{}.ActiveUntil
	_ []license.GrantModule                           = license.Grant{}.Modules
	_ uint32                                          = license.Grant{}.Credit
	_ int64                                           = license.Grant{}.Expires
	_ int64                                           = license.Grant{}.GraceUntil
	_ uint64                                          = license.Grant{}.Quota
	_ string                                          = license.Grant{}.Edition
	_ license.Values                                  = license.Grant{}.Values
	_ int64                                           = license.Grant{}.UpdatesUntil
	_ int64                                           = license.Grant{}.BorrowFor
	_ license.Every                                   = license.Grant{}.Every
	_ func(*license.KeyRing, license.PublicKey) error = (*license.KeyRing).Add
)

// The error codes in package muster/protocol.
var (
	_ protocol.Code = protocol.BadProjectID
	_ protocol.Code = protocol.BorrowForbidden
	_ protocol.Code = protocol.BorrowNotLicensed
	_ protocol.Code = protocol.BorrowTooLong
	_ protocol.Code = protocol.ChargeWayMismatch
	_ protocol.Code = protocol.ClientBlocked
	_ protocol.Code = protocol.Clone
	_ protocol.Code = protocol.DeploymentMismatch
	_ protocol.Code = protocol.DomainMismatch
	_ protocol.Code = protocol.EditionMismatch
	_ protocol.Code = protocol.Expired
	_ protocol.Code = protocol.InvalidItem
	_ protocol.Code = protocol.LimitExceeded
	_ protocol.Code = protocol.MoreThanQuota
	_ protocol.Code = protocol.NoDefaultProject
	_ protocol.Code = protocol.NoProjectGiven
	_ protocol.Code = protocol.NoSuchProject
	_ protocol.Code = protocol.NotAllowed
	_ protocol.Code = protocol.NotServing
	_ protocol.Code = protocol.NotYetEffective
	_ protocol.Code = protocol.NothingFits
	_ protocol.Code = protocol.OK
	_ protocol.Code = protocol.ProductMismatch
	_ protocol.Code = protocol.ProjectDisabled
	_ protocol.Code = protocol.ProjectOfOther
	_ protocol.Code = protocol.RequirementMissing
	_ protocol.Code = protocol.SeatFreed
	_ protocol.Code = protocol.TooManyMachines
	_ protocol.Code = protocol.UpdatesEnded
	_ protocol.Code = protocol.ValidationMismatch
	_ protocol.Code = protocol.VersionMismatch
	_ protocol.Code = protocol.WrongPassword
)
