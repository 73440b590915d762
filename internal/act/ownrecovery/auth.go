package ownrecovery

import (
	"cmp"
	"encoding/base64"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// This file follows the changes to users and roles as etcd applies them (server/auth/store.go).

// ChangesAuth reports whether an entry asks for a change to the users, the roles or the authentication setting.
func ChangesAuth(entry wal.Entry) bool {
	if entry.Kind() != wal.OtherRequest {
		return false
	}
	r := entry.Request()
	return slices.Contains([]bool{
		r.GetAuthEnable() != nil, r.GetAuthDisable() != nil,
		r.GetAuthUserAdd() != nil, r.GetAuthUserDelete() != nil, r.GetAuthUserChangePassword() != nil,
		r.GetAuthUserGrantRole() != nil, r.GetAuthUserRevokeRole() != nil,
		r.GetAuthRoleAdd() != nil, r.GetAuthRoleDelete() != nil,
		r.GetAuthRoleGrantPermission() != nil, r.GetAuthRoleRevokePermission() != nil,
	}, true)
}

// authState is a ledger.Auth by name. Its slices are replaced instead of modified, because earlier states share them.
type authState struct {
	enabled bool
	users   map[string]ledger.User
	roles   map[string]ledger.Role
}

// applyAuth returns the state after a request. A request that etcd rejects changes nothing.
func applyAuth(before ledger.Auth, request *pb.InternalRaftRequest, digestKey []byte) ledger.Auth {
	s := authState{enabled: before.Enabled, users: map[string]ledger.User{}, roles: map[string]ledger.Role{}}
	for _, user := range before.Users {
		s.users[user.Name] = user
	}
	for _, role := range before.Roles {
		s.roles[role.Name] = role
	}
	if s.enabled && !s.isAdmin(request.GetHeader().GetUsername()) {
		return before
	}
	enables := request.GetAuthEnable() != nil && s.isAdmin(ledger.RootRole)
	s.enabled = request.GetAuthDisable() == nil && (s.enabled || enables)
	s.changeUser(request, digestKey)
	s.changeRole(request)
	if s.enabled && !s.isAdmin(ledger.RootRole) { // etcd does not let root lose its role
		return before
	}
	return ledger.Auth{
		Enabled: s.enabled,
		Users:   slices.SortedFunc(maps.Values(s.users), func(a, b ledger.User) int { return cmp.Compare(a.Name, b.Name) }),
		Roles:   slices.SortedFunc(maps.Values(s.roles), func(a, b ledger.Role) int { return cmp.Compare(a.Name, b.Name) }),
	}
}

func (s authState) isAdmin(user string) bool {
	return slices.Contains(s.users[user].Roles, ledger.RootRole)
}

// editUser changes a user, if it exists.
func (s authState) editUser(name string, edit func(*ledger.User)) {
	if user, exists := s.users[name]; exists {
		user.Roles = slices.Clone(user.Roles)
		edit(&user)
		s.users[name] = user
	}
}

func (s authState) revokeRole(user, role string) {
	s.editUser(user, func(u *ledger.User) {
		u.Roles = slices.DeleteFunc(u.Roles, func(name string) bool { return name == role })
	})
}

func (s authState) changeUser(request *pb.InternalRaftRequest, digestKey []byte) {
	digest := func(encoded string) string {
		if hash, _ := base64.StdEncoding.DecodeString(encoded); len(hash) > 0 {
			return ledger.Digest(digestKey, hash)
		}
		return ""
	}
	if r := request.GetAuthUserAdd(); r.GetName() != "" && s.users[r.GetName()].Name == "" {
		s.users[r.GetName()] = ledger.User{Name: r.GetName(), Password: digest(r.GetHashedPassword())}
	}
	delete(s.users, request.GetAuthUserDelete().GetName())
	if r := request.GetAuthUserChangePassword(); s.users[r.GetName()].Password != "" { // a user without a password does not get one
		s.editUser(r.GetName(), func(u *ledger.User) { u.Password = digest(r.GetHashedPassword()) })
	}
	if r := request.GetAuthUserGrantRole(); r.GetRole() == ledger.RootRole || s.roles[r.GetRole()].Name != "" {
		s.editUser(r.GetUser(), func(u *ledger.User) {
			u.Roles = slices.Compact(slices.Sorted(slices.Values(append(u.Roles, r.GetRole()))))
		})
	}
	if r := request.GetAuthUserRevokeRole(); r != nil {
		s.revokeRole(r.GetName(), r.GetRole())
	}
}

func (s authState) changeRole(request *pb.InternalRaftRequest) {
	if name := request.GetAuthRoleAdd().GetName(); name != "" && s.roles[name].Name == "" {
		s.roles[name] = ledger.Role{Name: name}
	}
	if name := request.GetAuthRoleDelete().GetRole(); s.roles[name].Name != "" {
		delete(s.roles, name)
		for user := range s.users {
			s.revokeRole(user, name)
		}
	}
	if r := request.GetAuthRoleGrantPermission(); r != nil {
		p := r.GetPerm()
		granted := ledger.Permission{Type: p.GetPermType().String(), Key: ledger.Key(p.GetKey()), End: ledger.Key(p.GetRangeEnd())}
		s.setPermission(r.GetName(), granted)
	}
	if r := request.GetAuthRoleRevokePermission(); r != nil {
		s.setPermission(r.GetRole(), ledger.Permission{Key: ledger.Key(r.GetKey()), End: ledger.Key(r.GetRangeEnd())})
	}
}

// setPermission replaces a role's permission for a range of keys, or removes it if the new one has no type.
func (s authState) setPermission(name string, p ledger.Permission) {
	role, exists := s.roles[name]
	if !exists || name == ledger.RootRole { // the permissions of root are not listed
		return
	}
	hasSameRange := func(q ledger.Permission) bool { return q.Key == p.Key && q.End == p.End }
	role.Permissions = slices.DeleteFunc(slices.Clone(role.Permissions), hasSameRange)
	if p.Type != "" {
		role.Permissions = slices.SortedFunc(slices.Values(append(role.Permissions, p)), ledger.Permission.Compare)
	}
	s.roles[name] = role
}
