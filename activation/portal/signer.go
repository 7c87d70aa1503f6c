package portal

import (
	"net/http"
	"strconv"

	"muster/activation/api"
	"muster/internal/chain"
	"muster/internal/web/pages"
)

var signerRoutes = map[string]handler{"GET /signer": showSigner, "POST /signer/unlock": unlockSigner, "POST /signer/limit": limitSigner}

type signerPage struct {
	api.SignerState
	Signatures []signature
	Head, More string
}

// signature is an entry of the log of signatures.
type signature struct {
	chain.Entry
	Lines []pages.DiffLine
}

func showSigner(x *pageRequest) error {
	var data signerPage
	var log chain.Page
	if err := x.api.Get("signer", &data.SignerState); err != nil {
		return err
	}
	if err := x.api.Get("signatures"+pages.Query("limit", "50", "before", x.R.URL.Query().Get("before")), &log); err != nil {
		return err
	}
	for _, e := range log.Entries {
		data.Signatures = append(data.Signatures, signature{e, pages.DiffOf(e.Before, e.After)})
	}
	if data.Head = log.Head; log.Next != 0 {
		data.More = pages.Query("before", strconv.FormatUint(log.Next, 10))
	}
	return x.Show("signer", "Signing key", &data)
}

func unlockSigner(x *pageRequest) error {
	return x.submit("unlock", showSigner, func() error {
		if err := x.api.Change(http.MethodPost, "signer/unlock", api.Passphrase{Passphrase: x.R.PostForm.Get("passphrase")}, nil); err != nil {
			return err
		}
		return x.Done("signer", "The signing key is unlocked.")
	})
}

func limitSigner(x *pageRequest) error {
	return x.submit("limit", showSigner, func() error {
		hourly, err := x.Whole("hourly") // 0 is refused
		if err != nil {
			return err
		}
		if err := x.api.Change(http.MethodPut, "signer/limit", api.SignerLimit{Hourly: int64(hourly)}, nil); err != nil {
			return err
		}
		return x.Done("signer", "The signer works, with this limit.")
	})
}
