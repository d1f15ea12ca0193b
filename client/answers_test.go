package client

import (
	"encoding"
	"reflect"
	"testing"

	"raftbank/internal/serverapi"
)

// TestAnswersHaveTheServersFields checks that the client decodes every field that a server sends,
// including those of nested types. Only History differs between the two.
func TestAnswersHaveTheServersFields(t *testing.T) {
	compareJSON(t, "History", reflect.TypeFor[serverapi.History](), reflect.TypeFor[History]())
}

// compareJSON reports each part of the server's type that the client's type encodes differently.
func compareJSON(t *testing.T, path string, server, client reflect.Type) {
	switch kind := server.Kind(); {
	case server == client:
	case kind == reflect.String && client.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
	case kind != client.Kind():
		t.Errorf("%s is %s on the server, but %s in the client", path, server, client)
	case kind == reflect.Slice || kind == reflect.Map || kind == reflect.Pointer:
		compareJSON(t, path, server.Elem(), client.Elem())
	case kind == reflect.Struct:
		for f := range server.Fields() {
			own, ok := client.FieldByName(f.Name)
			if !ok || own.Tag != f.Tag {
				t.Errorf("%s.%s: the client has no such field with the tag %s", path, f.Name, f.Tag)
				continue
			}
			compareJSON(t, path+"."+f.Name, f.Type, own.Type)
		}
	}
}
