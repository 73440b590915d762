# Publishes the release of a tag. See docs/developers/releasing.md.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: write # the release, and the tag of the fixture module
  packages: write # the image
  id-token: write # signs the provenance
  attestations: write # stores the provenance

jobs:
  release:
    runs-on: ubuntu-26.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # GoReleaser needs the tags
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version: 1.27.x # the newest patch release; go.mod specifies the oldest
          check-latest: true
          cache: false # a release must not depend on what other workflows have cached
      - run: echo "KO_DOCKER_REPO=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: make publish
        env:
          GITHUB_TOKEN: ${{ github.token }}
          GORELEASER_CURRENT_TAG: ${{ github.ref_name }} # a release and its last prerelease can be the same commit
      - id: image
        run: |
          digest=$(jq -er '.[] | select(.type == "Docker Manifest") | .extra.Digest' build/dist/artifacts.json)
          echo "digest=$digest" >>"$GITHUB_OUTPUT"
      # Private repositories can store attestations only with GitHub Enterprise Cloud.
      - if: ${{ !github.event.repository.private }}
        uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
        with:
          subject-checksums: build/dist/SHA256SUMS
      - if: ${{ !github.event.repository.private }}
        uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
        with:
          subject-name: ${{ env.KO_DOCKER_REPO }}
          subject-digest: ${{ steps.image.outputs.digest }}
      - name: Test the published image
        run: |
          image=$KO_DOCKER_REPO:$GITHUB_REF_NAME
          docker run --rm "$image" version | grep -F "etcd-drill $GITHUB_REF_NAME,"
          docker run --rm --interactive "$image" check - <recovery/testdata/kubernetes-1.36-etcd-3.6.16.db
      - if: ${{ !contains(github.ref_name, '-') }} # not a prerelease
        run: make publish-latest
        env:
          GORELEASER_CURRENT_TAG: ${{ github.ref_name }}
      - run: make publish-fixture # last, because the Go module proxy never forgets a version
        env:
          GH_TOKEN: ${{ github.token }}
          GORELEASER_CURRENT_TAG: ${{ github.ref_name }}
