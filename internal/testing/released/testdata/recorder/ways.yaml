# A license with an item of every charge way, its product called the same.
Items:
  - {ItemId: scan, Product: scan, Modules: [1D, QR], ChargeWay: scan, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: page, Product: page, ChargeWay: page, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: device-yearly, Product: device-yearly, ChargeWay: device-yearly, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: device-quarterly, Product: device-quarterly, ChargeWay: device-quarterly, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: device-monthly, Product: device-monthly, ChargeWay: device-monthly, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: device-daily, Product: device-daily, ChargeWay: device-daily, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: concurrent-device, Product: concurrent-device, ChargeWay: concurrent-device, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: server, Product: server, ChargeWay: server, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
  - {ItemId: domain, Product: domain, ChargeWay: domain, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31, Domains: [example.com]}
  - {ItemId: concurrent-instance, Product: concurrent-instance, ChargeWay: concurrent-instance, Quota: 30, Start: 2026-01-01, Expiry: 2099-12-31}
