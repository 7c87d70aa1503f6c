package portal

func (p *Portal) backupRoutes() []route {
	return []route{
		{pattern: "GET /settings/backup", handle: func(x *pageRequest) error { return x.ShowBackups(&x.api) }},
		{pattern: "POST /settings/backup", handle: func(x *pageRequest) error { return x.BackUpNow(&x.api) }},
		{pattern: "POST /settings/backup/schedule", handle: func(x *pageRequest) error { return x.SetBackupSchedule(&x.api) }},
		{pattern: "POST /settings/backup/go-live", handle: func(x *pageRequest) error { return x.GoLive(&x.api) }},
	}
}
