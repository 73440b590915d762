// A module of somebody else that uses the public packages. The suite copies it to a temporary folder, with the sums of the
// main module, and runs it there. What it requires indirectly is completed in the copy.
module example.com/consumer

go 1.27.0

require (
	github.com/etcd-drill/etcd-drill v0.0.0
	github.com/etcd-drill/etcd-drill/fixture v0.0.0
	github.com/onsi/ginkgo/v2 v2.40.4
	github.com/onsi/gomega v1.47.9
)

replace github.com/etcd-drill/etcd-drill => ../..

replace github.com/etcd-drill/etcd-drill/fixture => ../../fixture
