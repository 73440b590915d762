// A separate module, like an operator's. The e2e suite copies it and compiles its test.
module example.com/operator

go 1.27.0

require github.com/etcd-drill/etcd-drill/fixture v0.0.0

replace github.com/etcd-drill/etcd-drill/fixture => ../../../fixture
