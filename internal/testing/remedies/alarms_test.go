package remedies

import (
	"net/http"
	"time"
)

// Alarms of deploy/prometheus/rules.yml. problemRows has further ones.

var alarmRows = []row{{
	name: "server is down", alarm: "MusterDown", installed: true, given: stopService,
	manual: remedies{"systemctl status muster": startService},
}, {
	name: "server does not serve", alarm: "MusterNotServing", given: freeSpace(1 << 30),
	manual: remedies{"`muster status`": all(shows("status", "disk is nearly full"), freeSpace(1<<41))},
}, {
	name: "old backup", alarm: "MusterBackupOld", given: all(backupsFail, wait(2*day)),
	manual: remedies{"muster backups now": all(unblockBackups, muster("backups now"))},
}, {
	name: "nearly full table", alarm: "MusterLimitNear", given: all(devicesMax(1), works, reboot),
	manual: remedies{"raise `devices-max`": devicesMax(100)},
}, {
	name: "met threshold", alarm: "MusterThresholdMet", given: all(works, reboot),
	manual: remedies{"muster alerts show": all(shows("alerts show", "ITEM"), revise("Quota=10"))},
}, {
	name: "item in its grace", alarm: "MusterItemExpired", terms: "Expiry=DAY+1", given: wait(3 * day),
	manual: remedies{"import a renewal": all(wait(30*day), shows("status", "refuses all"), revise("Expiry=DAY+365"))},
}, {
	name: "ended item", alarm: "MusterItemExpired", terms: "Expiry=DAY+1", given: wait(30 * day),
	manual: remedies{"import a renewal": revise("Expiry=DAY+365")},
}, {
	name: "revoked item", alarm: "MusterItemRevoked", given: revise("Revoked=true"),
	manual: remedies{"ask the vendor for a new revision": revise("Revoked=false")},
}, {
	name: "undelivered alerts", alarm: "MusterAlertsUndelivered", given: all(reboot, alertsFail),
	manual: remedies{"muster alerts log": all(webhook(http.StatusOK), wait(time.Hour))},
}}

var clusterAlarmRows = []row{{
	name: "node is away", alarm: "MusterClusterNodeAway", installed: true,
	given: all(threeNodes, on('c'), stopService, on('a'),
		eventually(prints("muster status", "license-c .* does not answer"))),
	manual: remedies{"`muster cluster remove`, `invite`, `join`": all(sudo("muster cluster remove license-c --yes"),
		join('c', ""))},
}, {
	name: "no node to spare", alarm: "MusterClusterAtItsLast", installed: true, given: all(threeNodes, on('c'), stopService),
	manual: remedies{"start the missing node": all(startService, on('a'))},
}, {
	name: "no leader", alarm: "MusterClusterWithoutLeader", installed: true,
	given:  all(threeNodes, on('c'), stopService, on('b'), stopService),
	manual: remedies{"start the missing nodes": all(startService, clusterSays("node license-. serves"), on('a'))},
}, {
	name: "node is cut off", alarm: "MusterClusterNodeCutOff", installed: true,
	given:  all(threeNodes, on('c'), sudo("ip link set eth0 down")),
	manual: remedies{"check the network": all(sudo("ip link set eth0 up"), on('a'))},
}, {
	name: "main is alone", alarm: "MusterClusterAlone", installed: true, given: all(withStandby, on('b'), stopService),
	manual: remedies{"start the standby": all(startService, on('a'))},
}, {
	name: "node was left behind", alarm: "MusterClusterOver", installed: true,
	given: all(threeNodes, on('b'), stopService, on('c'), stopService, recoverOn('a'), on('c'), startService),
	manual: remedies{"muster cluster export": all(sudo("muster cluster export /backups/uncounted.json"),
		on('a'), carry('c', "/backups/uncounted.json"), sudo("muster cluster import /backups/uncounted.json"),
		join('c', ""))},
}}

var withStandby = all(initCluster, on('b'), install(today), join('b', "--standby"), clusterSays("can be promoted"))

const (
	needsLoad     = "it needs more load than a test should make"
	needsHardware = "its remedy is a better disk, network or clock"
	needsBug      = "only a bug causes it"
)

// alarmsWithoutRow says why. TestRules in internal/testing/e2e sees each of them begin and end.
var alarmsWithoutRow = map[string]string{
	"MusterQuotaExhausted":     "its remedies are those of error 120, in quotaRows",
	"MusterDevicesRefused":     "its remedies are those of the devices' errors",
	"MusterRestarts":           "its remedies are those of startRows",
	"MusterClusterServesApart": "its remedy is that of MusterClusterOver",
	"MusterBusy":               needsLoad,
	"MusterTurnsAway":          needsLoad,
	"MusterFilesShort":         needsLoad,
	"MusterCheckpointFails":    needsHardware,
	"MusterCommitSlow":         needsHardware,
	"MusterClusterElections":   needsHardware,
	"MusterClusterSlowLine":    needsHardware,
	"MusterClusterBehind":      needsHardware,
	"MusterClusterClocksApart": needsHardware,
	"MusterPanics":             needsBug,
	"MusterAlertsNotEvaluated": needsBug,
}
