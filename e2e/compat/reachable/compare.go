package main

import (
	"fmt"
	"go/types"
	"reflect"
	"strings"
)

// comparison walks the types of two versions of the module side by side.
type comparison struct {
	visited map[[2]*types.Named]bool
	changes []string
}

func newComparison() *comparison { return &comparison{visited: map[[2]*types.Named]bool{}} }

// packages compares everything that the old version of a package exports.
func (c *comparison) packages(path string, before, after *types.Package) {
	for _, name := range before.Scope().Names() {
		if old := before.Scope().Lookup(name); old.Exported() {
			c.objects(path+"."+name, old, after.Scope().Lookup(name))
		}
	}
}

func (c *comparison) objects(path string, before, after types.Object) {
	if after == nil {
		c.changes = append(c.changes, path+": removed")
		return
	}
	if !c.compatible(path, before.Type(), after.Type()) {
		byName := (*types.Package).Name
		c.changes = append(c.changes, fmt.Sprintf("%s: changed from %s to %s", path,
			types.TypeString(before.Type(), byName), types.TypeString(after.Type(), byName)))
	}
}

// compatible reports whether two types have the same shape. Changes to their fields and methods are recorded separately, below path.
func (c *comparison) compatible(path string, before, after types.Type) bool {
	before = types.Unalias(before)
	after = types.Unalias(after)
	if reflect.TypeOf(before) != reflect.TypeOf(after) {
		return false
	}
	switch old := before.(type) {
	case *types.Named:
		return c.named(path, old, after.(*types.Named))
	case *types.Struct, *types.Interface:
		c.members(path, before, after)
		return true
	case *types.Signature:
		current := after.(*types.Signature)
		return old.Variadic() == current.Variadic() && c.tuples(path+"(…)", old.Params(), current.Params()) &&
			c.tuples(path+"()", old.Results(), current.Results())
	case *types.Map:
		current := after.(*types.Map)
		return c.compatible(path, old.Key(), current.Key()) && c.compatible(path, old.Elem(), current.Elem())
	case *types.Array:
		current := after.(*types.Array)
		return old.Len() == current.Len() && c.compatible(path, old.Elem(), current.Elem())
	case *types.Chan:
		current := after.(*types.Chan)
		return old.Dir() == current.Dir() && c.compatible(path, old.Elem(), current.Elem())
	case container:
		return c.compatible(path, old.Elem(), after.(container).Elem())
	}
	return before.String() == after.String()
}

// container is a pointer or slice type.
type container interface{ Elem() types.Type }

func (c *comparison) tuples(path string, before, after *types.Tuple) bool {
	if before.Len() != after.Len() {
		return false
	}
	for i := range before.Len() {
		if !c.compatible(path, before.At(i).Type(), after.At(i).Type()) {
			return false
		}
	}
	return true
}

// named compares the module's own types by structure, and other modules' types by name and type arguments.
func (c *comparison) named(path string, before, after *types.Named) bool {
	if pkg := before.Obj().Pkg(); pkg == nil || !strings.HasPrefix(pkg.Path(), module) {
		if before.Origin().String() != after.Origin().String() {
			return false
		}
		for i := range before.TypeArgs().Len() {
			if !c.compatible(path, before.TypeArgs().At(i), after.TypeArgs().At(i)) {
				return false
			}
		}
		return true
	}
	pair := [2]*types.Named{before, after}
	if c.visited[pair] {
		return true
	}
	c.visited[pair] = true
	c.members(path, before, after)
	switch before.Underlying().(type) {
	case *types.Struct, *types.Interface:
		return reflect.TypeOf(before.Underlying()) == reflect.TypeOf(after.Underlying())
	}
	return c.compatible(path, before.Underlying(), after.Underlying())
}

// members compares the exported fields and methods of a type, including promoted ones.
func (c *comparison) members(path string, before, after types.Type) {
	for _, old := range exportedMembers(before) {
		current, _, _ := types.LookupFieldOrMethod(after, true, nil, old.Name())
		c.objects(path+"."+old.Name(), old, current)
	}
	c.addedMethods(path, before, after)
}

// addedMethods records the methods that were added to an interface, because a program's own implementations lack them. An interface that
// already had an unexported method is exempt: only its own package can implement it.
func (c *comparison) addedMethods(path string, before, after types.Type) {
	old, wasInterface := before.Underlying().(*types.Interface)
	current, isInterface := after.Underlying().(*types.Interface)
	if !wasInterface || !isInterface {
		return
	}
	existed := map[string]bool{}
	for method := range old.Methods() {
		if !method.Exported() {
			return
		}
		existed[method.Name()] = true
	}
	for method := range current.Methods() {
		if !existed[method.Name()] {
			c.changes = append(c.changes, path+"."+method.Name()+": added to an interface")
		}
	}
}

func exportedMembers(t types.Type) []types.Object {
	names := fieldNames(t)
	receiver := t
	if !types.IsInterface(t) {
		receiver = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(receiver).Methods() {
		names = append(names, method.Obj().Name())
	}
	var members []types.Object
	for _, name := range names {
		if member, _, _ := types.LookupFieldOrMethod(t, true, nil, name); member != nil && member.Exported() {
			members = append(members, member)
		}
	}
	return members
}

// fieldNames returns the names of a struct's fields and of the fields of the structs that it embeds.
func fieldNames(t types.Type) []string {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	fields, ok := t.Underlying().(*types.Struct)
	if !ok {
		return nil
	}
	var names []string
	for field := range fields.Fields() {
		names = append(names, field.Name())
		if field.Embedded() {
			names = append(names, fieldNames(field.Type())...)
		}
	}
	return names
}
