package admin

import (
	"context"
	"fmt"

	"go.etcd.io/etcd/api/v3/authpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
)

// The users and roles that are made before a disaster. A role has the name of its user.
const (
	readerName = "etcd-drill-reader" // may read the keys below readerPrefix
	editorName = "etcd-drill-editor" // may also read and write those below editorPrefix
	formerName = "etcd-drill-former" // was deleted

	readerPrefix = "/use/"
	editorPrefix = "/use/edited/"
	closedPrefix = "/closed/" // the editor might once write here
)

// loginOf returns the login of a user. Its password is random, because that of root is.
func loginOf(user string, root harness.Login) harness.Login {
	return harness.Login{User: user, Password: user + root.Password}
}

// formerLogin is that of a user before its password was changed.
func formerLogin(user string, root harness.Login) harness.Login {
	return harness.Login{User: user, Password: "former" + root.Password}
}

// MakeUsers makes users and roles, and takes some of it back. CheckLogins expects them after the recovery.
func MakeUsers(ctx context.Context, cluster *harness.Cluster, root harness.Login) error {
	client, err := cluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return fmt.Errorf("make users: %w", err)
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	for _, step := range []func() error{
		func() error { return makeRole(ctx, client, readerName, clientv3.PermRead, readerPrefix) },
		func() error {
			return makeRole(ctx, client, editorName, clientv3.PermReadWrite, editorPrefix, closedPrefix)
		},
		func() error {
			_, err := client.RoleRevokePermission(ctx, editorName, closedPrefix, clientv3.GetPrefixRangeEnd(closedPrefix))
			return err
		},
		func() error { return makeUser(ctx, client, loginOf(readerName, root), readerName, editorName) },
		func() error { _, err := client.UserRevokeRole(ctx, readerName, editorName); return err },
		func() error { return makeUser(ctx, client, formerLogin(editorName, root), readerName, editorName) },
		func() error {
			_, err := client.UserChangePassword(ctx, editorName, loginOf(editorName, root).Password)
			return err
		},
		func() error { return makeUser(ctx, client, loginOf(formerName, root), editorName) },
		func() error { _, err := client.UserDelete(ctx, formerName); return err },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("make users: %w", err)
		}
	}
	return nil
}

func makeRole(ctx context.Context, client *clientv3.Client, name string, allowed authpb.Permission_Type, prefixes ...string) error {
	_, err := client.RoleAdd(ctx, name)
	for _, prefix := range prefixes {
		if err == nil {
			_, err = client.RoleGrantPermission(ctx, name, prefix, clientv3.GetPrefixRangeEnd(prefix), clientv3.PermissionType(allowed))
		}
	}
	return err
}

func makeUser(ctx context.Context, client *clientv3.Client, login harness.Login, roles ...string) error {
	_, err := client.UserAdd(ctx, login.User, login.Password)
	for _, role := range roles {
		if err == nil {
			_, err = client.UserGrantRole(ctx, login.User, role)
		}
	}
	return err
}
