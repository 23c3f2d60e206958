// Command main prints the shape of the Go package in a folder as JSON. shape.ts describes the form.
package main

import (
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"path/filepath"
	"strings"
)

type shape = map[string]any

func main() {
	exports := shape{}
	scope := load(os.Args[1]).Scope()
	for _, name := range scope.Names() {
		if object := scope.Lookup(name); object.Exported() {
			exports[name] = read(object)
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(exports); err != nil {
		log.Fatal(err)
	}
}

func load(folder string) *types.Package {
	paths, _ := filepath.Glob(filepath.Join(folder, "*.go"))
	positions := token.NewFileSet()
	var files []*ast.File
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, path, nil, 0)
		if err != nil {
			log.Fatal(err)
		}
		files = append(files, file)
	}
	config := types.Config{Importer: importer.Default(), IgnoreFuncBodies: true}
	checked, err := config.Check("orrery", positions, files, nil)
	if err != nil {
		log.Fatal(err)
	}
	return checked
}

func read(object types.Object) any {
	named, isNamed := object.Type().(*types.Named)
	if _, isType := object.(*types.TypeName); !isType || !isNamed {
		return describe(object.Type())
	}
	parts := shape{"": "type" + typeParameters(named.TypeParams())}
	if fields, isStruct := named.Underlying().(*types.Struct); isStruct {
		addFields(parts, fields)
	} else if !isSealed(named) {
		// An interface is one text, because a further method breaks the types that implement it.
		parts["underlying type"] = describe(named.Underlying())
	}
	for method := range types.NewMethodSet(types.NewPointer(named)).Methods() {
		if method.Obj().Exported() {
			parts[method.Obj().Name()] = describe(method.Type())
		}
	}
	return parts
}

func addFields(parts shape, fields *types.Struct) {
	for field := range fields.Fields() {
		if field.Exported() {
			parts[field.Name()] = describe(field.Type())
		} else if inner, isStruct := field.Type().Underlying().(*types.Struct); isStruct && field.Embedded() {
			addFields(parts, inner)
		}
	}
}

// isSealed tells whether it is an interface that other packages can't implement.
func isSealed(named *types.Named) bool {
	if methods, isInterface := named.Underlying().(*types.Interface); isInterface {
		for method := range methods.Methods() {
			if !method.Exported() {
				return true
			}
		}
	}
	return false
}

// describe writes a type without the names of a function's arguments, which callers don't use.
func describe(of types.Type) string {
	function, isFunction := of.(*types.Signature)
	if !isFunction {
		return types.TypeString(of, (*types.Package).Name)
	}
	arguments := describeAll(function.Params())
	if function.Variadic() {
		arguments += "..."
	}
	return "func" + typeParameters(function.TypeParams()) + "(" + arguments + ") (" + describeAll(function.Results()) + ")"
}

func describeAll(tuple *types.Tuple) string {
	var texts []string
	for variable := range tuple.Variables() {
		texts = append(texts, describe(variable.Type()))
	}
	return strings.Join(texts, ", ")
}

func typeParameters(list *types.TypeParamList) string {
	text := ""
	for parameter := range list.TypeParams() {
		text += "[" + parameter.String() + " " + describe(parameter.Constraint()) + "]"
	}
	return text
}
