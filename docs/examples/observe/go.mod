// A separate module, like an operator's. The e2e suite copies it and runs its tests.
module example.com/operator

go 1.27.0

require (
	github.com/etcd-drill/etcd-drill v0.0.0
	github.com/onsi/ginkgo/v2 v2.40.4
	github.com/onsi/gomega v1.47.9
)

replace github.com/etcd-drill/etcd-drill => ../../..
