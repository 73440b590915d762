# The scenarios, for scenarios.yaml.
#
#   make scenarios-image
FROM etcd-drill:devel
COPY build/image/scenarios.test /
COPY build/image/network.yaml /drill/deploy/
ENV ETCD_DRILL_RUNTIME=kube
WORKDIR /drill/scenarios
ENTRYPOINT ["/scenarios.test", "--ginkgo.v", "--ginkgo.no-color", "--ginkgo.junit-report=/dev/stdout"]
CMD ["--ginkgo.label-filter=short"]
