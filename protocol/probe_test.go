package protocol

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestProbe(t *testing.T) {
	for _, partial := range []bool{false, true} {
		r := Request{Kind: KindProbe, ID: 7, UUID: UUID{1, 15: 2}, CheckIn: &CheckIn{
			Product: []byte("Reader"), Version: 11, Edition: []byte("mobile"), Deployment: []byte("server"),
			Modules: [][]byte{[]byte("QR")}, ChargeWay: 3, Validation: []byte("app"), Instances: 2, Partial: partial,
		}}
		message := AppendRequest(nil, &r)
		byOracle, _ := oracleRequest(t, message)
		if diff := cmp.Diff([]Request{r, r}, []Request{decodeRequest(t, message), byOracle}, sameText); diff != "" {
			t.Errorf("(-sent +read):\n%s", diff)
		}
	}
}

func TestVerdict(t *testing.T) {
	proof := bytes.Repeat([]byte{4}, 300)
	a := Answer{Kind: KindVerdict, ID: 7, Code: Expired, ItemName: []byte("1/a"), Certificate: proof}
	message := AppendAnswer(nil, &a)
	byOracle, _ := oracleAnswer(t, message)
	if diff := cmp.Diff([]Answer{a, a}, []Answer{decodeAnswer(t, message), byOracle}, sameText); diff != "" {
		t.Errorf("(-sent +read):\n%s", diff)
	}
	wantFault(t, answerFaultOf(message[:len(message)-1]), "certificate")
}
