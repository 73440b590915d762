module example.com/observe

go 1.27.0

require github.com/etcd-drill/etcd-drill/fixture v0.0.0
