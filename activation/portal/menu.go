package portal

import (
	"muster/activation/api"
	"muster/internal/web/pages"
)

// menu is what the staff needs daily.
var menu = []pages.Section{
	{Path: "", Title: "Home", Icon: "home"},
	{Path: "entitlements", Title: "Licenses", Icon: "certificate"},
	{Path: "customers", Title: "Customers", Icon: "user"},
	{Path: "catalog", Title: "Products", Icon: "folders"},
	{Path: "renewals", Title: "Renewals", Icon: "refresh", Tabs: []pages.Section{
		{Path: "renewals", Title: "Renewals"}, {Path: "usage", Title: "Usage"},
	}},
	{Path: "hosts", Title: "Hosts", Icon: "server-2"},
}

const (
	logoPath   = "settings/logo"
	backupPath = "settings/backup"
)

// settings is all the rest.
var settings = pages.Section{Path: "settings", Title: "Settings", Icon: "settings", Tabs: []pages.Section{
	{Path: "messages", Title: "Messages", Icon: "mail",
		Purpose: "The mail server, your emails to customers, and webhooks for your shop."},
	{Path: logoPath, Title: "Logo and links", Icon: "world",
		Purpose: "How your customers’ pages show you."},
	{Path: "signer", Title: "Signing key", Icon: "key",
		Purpose: "The public key for your applications, and every signature."},
	{Path: backupPath, Title: "Backup", Icon: "database",
		Purpose: "All customers, licenses and the signing key in one file."},
	{Path: "security", Title: "Security", Icon: "shield-lock",
		Purpose: "Your password, the accounts of your staff, and API tokens."},
	{Path: "audit", Title: "Audit log", Icon: "history",
		Purpose: "Who changed what."},
}}

var settingRoutes = map[string]handler{
	"GET /settings": showSettings, "GET /" + logoPath: showLogo,
	"GET /" + backupPath:                func(x *pageRequest) error { return x.ShowBackups(&x.api) },
	"POST /" + backupPath:               func(x *pageRequest) error { return x.BackUpNow(&x.api) },
	"POST /" + backupPath + "/schedule": func(x *pageRequest) error { return x.SetBackupSchedule(&x.api) },
	"POST /" + backupPath + "/go-live":  func(x *pageRequest) error { return x.GoLive(&x.api) },
}

func showSettings(x *pageRequest) error { return x.Show("settings", "Settings", settings.Tabs) }

type logoPage struct {
	api.Brand
	Summary api.Summary
}

func showLogo(x *pageRequest) error {
	var data logoPage
	if err := x.getAll(map[string]any{"brand": &data.Brand, "summary": &data.Summary}); err != nil {
		return err
	}
	return x.Show("logo", "Logo and links", &data)
}

// getAll reads some paths of the API, each into its value.
func (x *pageRequest) getAll(parts map[string]any) error {
	for path, into := range parts {
		if err := x.api.Get(path, into); err != nil {
			return err
		}
	}
	return nil
}
