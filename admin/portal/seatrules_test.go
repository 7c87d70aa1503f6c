package portal

import (
	"testing"
	"time"

	"muster/admin/access"
	"muster/license"
	"muster/protocol"
)

func TestAllowARefusedDevice(t *testing.T) { // [USER-2]
	b, project := stocked(t)
	v, path := b.as(access.RoleAdmin), "/projects/"+project
	ask := func(device byte, label string) protocol.Code {
		b.Time = b.Time.Add(time.Minute)
		in := &protocol.CheckIn{Product: []byte("DBR"), Version: 11, ChargeWay: uint8(license.Scan), Label: []byte(label)}
		r := protocol.Request{Kind: protocol.KindCheckIn, UUID: [16]byte{device}, Tag: uint32(b.Time.Unix()), CheckIn: in}
		return b.device(project, r).Code
	}
	v.done(path+"/allow", "allow", "anna@*\r\n\r\n*@Build-*\r\n").has("The allow list is saved.", "*@build-*")
	v.post(path+"/device-labels", "allowed", "no").has("needs the labels of devices")
	if ask(80, "build-1") != protocol.OK || ask(81, "<gate>") != protocol.NotAllowed || ask(82, "*") != protocol.NotAllowed {
		t.Fatal("the list does not decide")
	}
	v.page("/devices?state=refused").has(`aria-label="Allow &lt;gate&gt;"`)
	for _, device := range []byte{81, 82} {
		v.done("/allow-device", "project", project, "device", deviceName(device)).has("It is on the allow list")
	}
	if ask(81, "<gate>") != protocol.OK || ask(82, "*") != protocol.OK || ask(83, "other") != protocol.NotAllowed {
		t.Error("Allow admits too few or too many")
	}
	v.done(path+"/allow", "allow", "").has("Every user and device is allowed.")
}

func TestIdleTimeAndHolders(t *testing.T) { // [USER-3] [TOOL-2]
	b, project := stocked(t)
	v, path := b.as(access.RoleAdmin), "/projects/"+project
	v.post(path+"/idle", "minutes", "soon").has("Type a number of minutes", `value="soon"`)
	v.post(path+"/idle", "minutes", "5").has("from 10 minutes to 24 hours")
	v.done(path+"/idle", "minutes", "1,440").has("taken back after 1440 minutes")
	v.done(path+"/idle", "minutes", "").has("Idle seats are not taken back.")
	v.done(path+"/show-holders", "shown", "yes").has("Hide the holders")
}

func TestAllowListNamesWhomItShutsOut(t *testing.T) { // [USER-2]
	b, project := stocked(t)
	v, path := b.as(access.RoleAdmin), "/projects/"+project+"/allow"
	v.done(path, "allow", "anna@*, *@build-*").lacks("may fit nobody")
	in := &protocol.CheckIn{Product: []byte("DBR"), Version: 11, Label: []byte("build-1.corp.example")}
	if a := b.device(project, protocol.Request{Kind: protocol.KindCheckIn, UUID: [16]byte{80}, CheckIn: in}); a.Code != 0 {
		t.Fatalf("the second entry is refused with %v", a.Code)
	}
	v.done(path, "allow", "*@build-1\nlab-??").has("devices that work now: build-1.corp.example;", "may fit nobody: lab-??;")
	v.done(path, "allow", "*@build-1.*").lacks("shuts out")
}
