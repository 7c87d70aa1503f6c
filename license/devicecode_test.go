package license

import (
	"fmt"
	"testing"
)

// A mark with two unknown parts would fit many machines. [ALONE-1]
func TestDeviceCodeIdentifiesOneMachineOrNone(t *testing.T) {
	for machine, want := range map[uint64]string{
		0x1111_2222_3333_4444: "",
		0x1111_0000_3333_4444: "",
		0x0000_2222_3333_0000: "no application has made it",
		0:                     "",
	} {
		_, err := ParseDeviceCode(DeviceCode{grantClient, machine}.String())
		wantError(t, fmt.Sprintf("machine %016x", machine), err, want)
	}
}

func TestDeviceCodeErrorNamesAnImpossibleLetter(t *testing.T) {
	_, err := ParseDeviceCode("u" + DeviceCode{Client: grantClient}.String()[1:])
	wantError(t, "a code with a U", err, "it has a U, and no device code does")
}
