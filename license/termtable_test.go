package license

import (
	"reflect"
	"testing"
)

func TestEveryFieldHasARow(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Item]()) {
		was, is := NewItem(Scan), NewItem(Scan)
		switch v := reflect.ValueOf(&is).Elem().FieldByIndex(field.Index); {
		case v.CanInt():
			v.SetInt(v.Int() + 2)
		case v.CanUint():
			v.SetUint(v.Uint() + 1)
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		case v.Kind() == reflect.String:
			v.SetString("x")
		case v.Type() == reflect.TypeFor[[]string]():
			v.Set(reflect.ValueOf([]string{"x"}))
		default:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		there, back := is.Compare(was), was.Compare(is)
		if len(there) != 1 || len(back) != 1 {
			t.Fatalf("%s: the changes are %v and %v, want one each", field.Name, there, back)
		}
		row := termRowOf(there[0].Field)
		if row.key == "" && field.Name != "ID" {
			t.Errorf("%s has no row in termTable", field.Name)
		}
		if row.less == nil && (there[0].Loss == "" || back[0].Loss == "") {
			t.Errorf("%s has no rule, but a change is no loss", field.Name)
		}
		if there[0].Loss+back[0].Loss == "" && field.Name != "Description" && field.Name != "FromFirstUse" {
			t.Errorf("%s: a change is no loss in either direction", field.Name)
		}
	}
}
