package admin

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// CheckLogins checks passwords and permissions on a member of a cluster with authentication. root is the login of before the disaster, and
// the users are those of MakeUsers. It changes nothing, because etcd loads all permissions again with every change of a user or role.
func CheckLogins(ctx context.Context, m *harness.Member, root harness.Login) ([]verify.Violation, error) {
	l := &logins{member: m.Name(), root: root, as: func(ctx context.Context, login harness.Login) (*clientv3.Client, error) {
		return m.Dial(ctx, func(a *harness.Access) { a.Login = login })
	}}
	err := l.check(ctx)
	return l.found, err
}

// logins checks passwords and permissions on a member of a cluster with authentication.
type logins struct {
	member string
	as     func(context.Context, harness.Login) (*clientv3.Client, error) // logs in with a password
	root   harness.Login                                                  // of before the disaster
	found  []verify.Violation
}

func (l *logins) wrong(kind verify.Kind, format string, args ...any) {
	l.found = append(l.found, verify.Violation{Kind: kind, Member: l.member, Text: "member " + l.member + " " + fmt.Sprintf(format, args...)})
}

// loginAttempts is how often a login is tried that gets no answer. On a busy machine etcd takes long to hash a password.
const loginAttempts = 6

func (l *logins) login(ctx context.Context, as harness.Login) (client *clientv3.Client, err error) {
	for range loginAttempts {
		if client, err = l.as(ctx, as); ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			break
		}
	}
	return client, err
}

// request is one that a user may or may not make. It makes no revision.
type request struct {
	name string
	make func(context.Context, *clientv3.Client) error
	may  bool
}

func (l *logins) check(ctx context.Context) error {
	reader, editor := loginOf(readerName, l.root), loginOf(editorName, l.root)
	for _, user := range []struct {
		harness.Login

		requests []request
	}{
		{l.root, []request{read(closedPrefix, true), put(closedPrefix, true)}},
		{reader, []request{read(readerPrefix, true), read(closedPrefix, false), put(editorPrefix, false), remove(readerPrefix, false)}},
		{editor, []request{
			read(readerPrefix, true), put(editorPrefix, true), remove(editorPrefix, true), put(readerPrefix, false), put(closedPrefix, false),
		}},
	} {
		if err := l.checkUser(ctx, user.Login, user.requests); err != nil {
			return err
		}
	}
	for _, intruder := range []struct {
		harness.Login

		what string
	}{
		{harness.Login{User: l.root.User, Password: "wrong"}, "a wrong password"},
		{formerLogin(editorName, l.root), "the password before the last one"},
		{loginOf(formerName, l.root), "the password of a deleted user:"},
	} {
		client, err := l.login(ctx, intruder.Login)
		if err == nil {
			l.wrong(verify.Unprotected, "accepts %s of user %s", intruder.what, intruder.User)
			_ = client.Close() // nothing is lost by closing
		} else if !errors.Is(err, rpctypes.ErrAuthFailed) {
			return fmt.Errorf("log in with %s of user %s: %w", intruder.what, intruder.User, err)
		}
	}
	return nil
}

// checkUser logs in and makes the requests.
func (l *logins) checkUser(ctx context.Context, as harness.Login, requests []request) error {
	client, err := l.login(ctx, as)
	if errors.Is(err, rpctypes.ErrAuthFailed) {
		l.wrong(verify.Changed, "refuses the password that user %s had before the disaster", as.User)
		return nil
	}
	if err != nil {
		return fmt.Errorf("log in with the password that user %s had before the disaster: %w", as.User, err)
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	for _, r := range requests {
		err := r.make(ctx, client)
		denied := errors.Is(err, rpctypes.ErrPermissionDenied)
		switch {
		case err != nil && !denied:
			return fmt.Errorf("%s as user %s: %w", r.name, as.User, err)
		case denied && r.may:
			l.wrong(verify.Denied, "does not let user %s %s, although its roles allow it", as.User, r.name)
		case !denied && !r.may:
			l.wrong(verify.Unprotected, "lets user %s %s, although no role of it allows that", as.User, r.name)
		}
	}
	return nil
}

func read(prefix string, may bool) request {
	return request{"read keys below " + prefix, func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Get(ctx, prefix+"key")
		return err
	}, may}
}

// put asks for a put in a branch that is not taken. etcd checks the permissions of both branches.
func put(prefix string, may bool) request {
	return request{"put keys below " + prefix, func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Txn(ctx).Then().Else(clientv3.OpPut(prefix+"key", "x")).Commit()
		return err
	}, may}
}

func remove(prefix string, may bool) request {
	return request{"delete keys below " + prefix, func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Delete(ctx, prefix+"no-such-key")
		return err
	}, may}
}
