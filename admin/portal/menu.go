package portal

import "muster/internal/web/pages"

// menu is what operators need daily.
var menu = []pages.Section{
	{Path: "", Title: "Home", Icon: "home"},
	{Path: "items", Title: "Items", Icon: "certificate"},
	{Path: "devices", Title: "Devices", Icon: "device-desktop"},
	{Path: "projects", Title: "Projects", Icon: "folders"},
	{Path: "report", Title: "Report", Icon: "chart-bar", Tabs: []pages.Section{
		{Path: "report", Title: "Report"}, {Path: "statistics", Title: "Statistics"},
	}},
}

const (
	addressesPath = "settings/addresses"
	accountsPath  = "settings/accounts"
)

// settings is all the rest.
var settings = pages.Section{Path: "settings", Title: "Settings", Icon: "settings", Tabs: []pages.Section{
	{Path: addressesPath, Title: "Device addresses", Icon: "network",
		Purpose: "Where devices find this server. Every license key contains them."},
	{Path: "settings/portal", Title: "Portal address", Icon: "world", ForAdmins: true,
		Purpose: "Open this portal from other PCs, with your own certificate."},
	{Path: "settings/backup", Title: "Backup", Icon: "database", ForAdmins: true,
		Purpose: "Back up now, or on a schedule."},
	{Path: "alerts", Title: "Alerts", Icon: "bell",
		Purpose: "An email or webhook before a quota is used up or a license ends."},
	{Path: "statements", Title: "Statements", Icon: "file-text",
		Purpose: "Signed usage statements for your vendor."},
	{Path: "cluster", Title: "Cluster", Icon: "server-2",
		Purpose: "More servers, so that devices are served when one fails."},
	{Path: accountsPath, Title: "Accounts", Icon: "shield-lock", ForAdmins: true,
		Purpose: "Who may log in: accounts, single sign-on, sessions and API tokens."},
	{Path: "audit", Title: "Audit log", Icon: "history",
		Purpose: "Who changed what. You can undo changes there."},
}}

func (p *Portal) settingRoutes() []route {
	return []route{
		{pattern: "GET /settings", handle: showSettings},
		{pattern: "GET /" + addressesPath, handle: showAddresses},
		{pattern: "POST /projects/addresses", handle: setAddresses},
		{pattern: "GET /" + accountsPath, handle: showAccounts},
	}
}

func showSettings(x *pageRequest) error {
	return x.Show("settings", "Settings", settings.TabsFor(x.Admin))
}
