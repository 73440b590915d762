# The pinned actionlint does not know this GitHub-hosted runner yet.
self-hosted-runner:
  labels: [ubuntu-26.04]
