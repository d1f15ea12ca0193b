package tidy

import (
	"cmp"
	"fmt"
	"go/ast"
	"os"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/text/wrap"
)

const (
	reportDir  = "internal/frontend/report"
	jsonMarker = "<!-- The rest is generated from the types' comments. Run: go test ./lab/tidy -run TestReference -rewrite -->\n"
)

// TestReferenceJSONFields checks that json-fields.md lists the fields of the types in jsonOutputs, and that
// these reach every JSON type of the packages report, api and opsapi. With -rewrite, it generates the page.
func TestReferenceJSONFields(t *testing.T) {
	got, err := os.ReadFile(referenceDir + "json-fields.md")
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ := strings.Cut(string(got), jsonMarker)
	page := jsonPage{tree: load(t, "../..", func(string, string) {}), listed: map[*ast.TypeSpec]bool{}, places: map[*ast.TypeSpec]jsonPlace{}}
	for _, cell := range matches(head, "(?m)^\\| (`[^|]*)") {
		page.common = append(page.common, matches(cell, "`(\\w+)`")...)
	}
	want := head + jsonMarker
	for _, output := range jsonOutputs {
		want += page.section(t, output)
	}
	wantPage(t, "json-fields.md", string(got), want)

	for _, f := range page.files {
		if f.test || f.dir != reportDir && f.dir != "api" && f.dir != opsapiDir {
			continue
		}
		for _, spec := range f.typeSpecs() {
			if !page.listed[spec] && hasJSONTag(spec) && !slices.Contains(unprintedTypes, spec.Name.Name) {
				t.Errorf("%s: add the command that prints %s to jsonOutputs", f.path, spec.Name)
			}
		}
	}
}

const opsapiDir = "internal/serverapi/opsapi"

// jsonPage writes the generated part of the page.
type jsonPage struct {
	*tree
	common []string                    // fields that the page's own tables explain
	listed map[*ast.TypeSpec]bool      // types whose fields have been explained
	places map[*ast.TypeSpec]jsonPlace // where a type is a whole object, to which others can refer
	title  string                      // the title of the current section
}

// jsonPlace is an object in a section. Its path is written as for jq, and is empty for the outermost object.
type jsonPlace struct{ title, path string }

// jsonType is a struct type with the file that declares it.
type jsonType struct {
	*ast.TypeSpec
	file *file
}

// jsonChild is an object within another.
type jsonChild struct {
	jsonType
	path string
}

func (p *jsonPage) section(t *testing.T, output jsonOutput) string {
	p.title = output.title
	text := "\n## " + output.title + "\n\n"
	dir, name, _ := strings.Cut(output.typeName, ".")
	typ, found := p.declared(strings.NewReplacer("report", reportDir, "opsapi", opsapiDir).Replace(dir), name)
	if !found {
		t.Fatalf("jsonOutputs: %s is not a struct type", output.typeName)
	}
	p.places[typ.TypeSpec] = jsonPlace{title: output.title}
	text += p.object(jsonChild{jsonType: typ})
	if output.note != "" {
		text += "\n" + wrap.Text(output.note, 120)
	}
	return text
}

// object returns a list item with an object's fields, followed by the items of the objects in it.
func (p *jsonPage) object(o jsonChild) string {
	fields, children := p.fields(o.jsonType, o.path)
	item := strings.Join(fields, ", ") + "."
	if o.path != "" {
		item = "**`" + o.path + "`**: " + item
	}
	text := wrap.Text("- "+item, 120)
	for _, child := range children {
		text += p.object(child)
	}
	return text
}

// fields describes a type's fields, including those that it embeds, and returns the objects in them
// that are not listed yet.
func (p *jsonPage) fields(typ jsonType, at string) (fields []string, children []jsonChild) {
	explained := p.listed[typ.TypeSpec]
	all := typ.Type.(*ast.StructType).Fields.List
	small := at != "" && len(all) <= 4 // such an object makes no sense without its common fields
	for _, f := range all {
		name := jsonName(f)
		inner, isObject := p.resolve(typ.file, f.Type)
		place := p.places[inner.TypeSpec]
		switch {
		case len(f.Names) == 0 && place.title != "":
			fields = append(fields, "the fields of "+place.link())
		case len(f.Names) == 0 && isObject:
			embedded, more := p.fields(inner, at)
			fields, children = append(fields, embedded...), append(children, more...)
		case name == "":
		case slices.Contains(p.common, name) && (name != "account" || !isObject):
			p.listed[inner.TypeSpec] = true
			if small && name != "error" {
				fields = append(fields, "`"+name+"`")
			}
		default:
			var notes []string
			if meaning := typ.meaning(f); meaning != "" && !explained {
				notes = append(notes, meaning)
			}
			if place.title != "" {
				notes = append(notes, "like "+place.link())
			} else if isObject && hasJSONTag(inner.TypeSpec) {
				child := jsonChild{inner, strings.TrimPrefix(at+"."+name, ".")}
				if _, isList := f.Type.(*ast.ArrayType); isList {
					child.path += "[]"
				}
				p.places[inner.TypeSpec] = jsonPlace{p.title, child.path}
				children = append(children, child)
			}
			fields = append(fields, strings.TrimSuffix("`"+name+"` ("+strings.Join(notes, "; ")+")", " ()"))
		}
	}
	p.listed[typ.TypeSpec] = true
	return fields, children
}

func (place jsonPlace) link() string {
	command, _, _ := strings.Cut(place.title, ",")
	return fmt.Sprintf("[`%s`](#%s)", cmp.Or(place.path, command), slug(place.title))
}

var (
	// goName matches what may be the name of a Go field in a comment.
	goName = regexp.MustCompile(`\b[A-Z][a-z]\w*\b`)
	// forGoCallers matches a name that means nothing on the command line, such as client.Open or MaxReusedIDs.
	forGoCallers = regexp.MustCompile(`\bclient\.|\b[A-Z][a-z]+[A-Z]|\bSuffix\b`)
	// definingVerb matches the verb after a field's name in its doc comment.
	definingVerb = regexp.MustCompile(`^(is|are|has|counts|lists|names|estimates|reports|(says|means)( that)?) `)
)

// meaning returns the comment beside a field, or else the first sentence of the one above it, with JSON
// names in place of Go's. It returns "" for a field with a doc tag, which the OpenAPI document explains.
func (typ jsonType) meaning(f *ast.Field) string {
	if strings.Contains(f.Tag.Value, ` doc:"`) {
		return ""
	}
	text := strings.Join(strings.Fields(cmp.Or(f.Comment.Text(), f.Doc.Text())), " ")
	if f.Comment == nil {
		text, _, _ = strings.Cut(text, ". ")
		text = strings.TrimPrefix(text, f.Names[0].Name+" ")
		if !definingVerb.MatchString(text) {
			return "" // it is about a group of fields
		}
		text = definingVerb.ReplaceAllString(text, "")
	}
	text = goName.ReplaceAllStringFunc(strings.TrimSuffix(text, "."), func(word string) string {
		for _, other := range typ.Type.(*ast.StructType).Fields.List {
			if jsonName(other) != "" && other.Names[0].Name == word {
				return "`" + jsonName(other) + "`"
			}
		}
		return word
	})
	if forGoCallers.MatchString(text) {
		return ""
	}
	return regexp.MustCompile(`\bnil\b`).ReplaceAllString(strings.TrimPrefix(text, "the "), "null")
}

// resolve returns the struct type that an expression in a file names, points to or lists.
func (p *jsonPage) resolve(in *file, e ast.Expr) (jsonType, bool) {
	switch e := e.(type) {
	case *ast.StarExpr:
		return p.resolve(in, e.X)
	case *ast.ArrayType:
		return p.resolve(in, e.Elt)
	case *ast.Ident:
		return p.declared(in.dir, e.Name)
	case *ast.SelectorExpr:
		for _, spec := range in.Imports {
			dir := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), "raftbank/")
			if path.Base(dir) == fmt.Sprint(e.X) {
				return p.declared(dir, e.Sel.Name)
			}
		}
	}
	return jsonType{}, false
}

// declared returns a package's struct type, following aliases.
func (p *jsonPage) declared(dir, name string) (jsonType, bool) {
	for _, f := range p.files {
		if f.test || f.dir != dir {
			continue
		}
		for _, spec := range f.typeSpecs() {
			if spec.Name.Name != name {
				continue
			}
			if _, isStruct := spec.Type.(*ast.StructType); isStruct {
				return jsonType{spec, f}, true
			}
			return p.resolve(f, spec.Type)
		}
	}
	return jsonType{}, false
}

func (f *file) typeSpecs() (specs []*ast.TypeSpec) {
	for _, d := range f.Decls {
		if d, ok := d.(*ast.GenDecl); ok {
			for _, s := range d.Specs {
				if s, ok := s.(*ast.TypeSpec); ok {
					specs = append(specs, s)
				}
			}
		}
	}
	return specs
}

// jsonName returns the name in a field's tag, or "" if the field has none or is not encoded.
func jsonName(f *ast.Field) string {
	if f.Tag == nil {
		return ""
	}
	tag := reflect.StructTag(strings.Trim(f.Tag.Value, "`"))
	name, _, _ := strings.Cut(tag.Get("json"), ",")
	if name == "-" {
		return ""
	}
	return name
}

func hasJSONTag(spec *ast.TypeSpec) bool {
	s, isStruct := spec.Type.(*ast.StructType)
	return isStruct && slices.ContainsFunc(s.Fields.List, func(f *ast.Field) bool { return jsonName(f) != "" })
}
