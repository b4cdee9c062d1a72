# Once a month, Dependabot proposes the updates of each ecosystem as one group.
#
# There is no entry for Docker or Compose. Dependabot does not read the ARG defaults that name the Dockerfiles' base
# images, and the Compose files use only images that are built here. .ci/README.md lists these and the
# other versions to check by hand.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: monthly
    groups:
      maven:
        patterns: ["*"]
    ignore:
      # Our own modules.
      - dependency-name: "dev.rafthttp:*"
      # protobuf.version is the supported minimum. protobuf.runtime.version is updated through protobuf-bom; see pom.xml.
      - dependency-name: com.google.protobuf:protobuf-java
      - dependency-name: com.google.protobuf:protobuf-java-util
      # The sidecar and the relay extend internal classes of Jetty 12.1.
      - dependency-name: "org.eclipse.jetty*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      # These follow Lincheck, whose transitive dependencies they reconcile.
      - dependency-name: org.jetbrains.kotlin:kotlin-stdlib
      - dependency-name: org.jetbrains:annotations
      - dependency-name: net.bytebuddy:byte-buddy
      # These plugin versions require Maven 3.9, and the build supports 3.8.7.
      - dependency-name: io.github.ascopes:protobuf-maven-plugin
        versions: ["(3.10.3,)"]
      - dependency-name: org.apache.maven.plugins:maven-enforcer-plugin
        versions: ["[3.8.0,)"]
      - dependency-name: org.apache.maven.plugins:maven-failsafe-plugin
        versions: ["[3.7.0,)"]
      - dependency-name: org.apache.maven.plugins:maven-source-plugin
        versions: ["[3.5.0,)"]
      - dependency-name: org.apache.maven.plugins:maven-surefire-plugin
        versions: ["[3.7.0,)"]
      - dependency-name: org.codehaus.mojo:flatten-maven-plugin
        versions: ["(1.8.0,)"]

  # Omits clients/go, whose requirements are the minimums for its users (etcdraft36 exists to support Raft 3.6), and
  # tests/bench/peers, which follows the newest etcd in .ci/etcd-versions. The other modules have no dependencies.
  - package-ecosystem: gomod
    directories:
      - /rafthttp-sidecar/src/test/raft-nodes/go
      - /examples/etcd-raft
      - /examples/hashicorp-raft
      - /examples/minimal/go
      - /tests/interop/linearizable
    schedule:
      interval: monthly
    groups:
      go:
        patterns: ["*"]
    ignore:
      # Our own modules.
      - dependency-name: "rafthttp*"

  # The requirements of clients/rust are minimums. Dependabot changes one only if it excludes the new version.
  - package-ecosystem: cargo
    directories:
      - /rafthttp-sidecar/src/test/raft-nodes/rust
      - /clients/rust
      - /examples/openraft
      - /examples/raft-rs
    schedule:
      interval: monthly
    groups:
      rust:
        patterns: ["*"]
    ignore:
      # The messages of raft-rs 0.7 implement the traits of protobuf 2.
      - dependency-name: protobuf
        versions: [">= 3"]

  # Omits clients/python/pyproject.toml, which states the minimums for the client's users.
  - package-ecosystem: pip
    directories:
      - /.ci/linters
      - /clients/python/tests
      - /tests/system/src/test/api-clients
    schedule:
      interval: monthly
    groups:
      python:
        patterns: ["*"]

  - package-ecosystem: npm
    directories:
      - /.ci/linters
      - /tests/system/src/test/api-clients
    schedule:
      interval: monthly
    groups:
      npm:
        patterns: ["*"]
    ignore:
      # Matches the oldest Node.js that .ci/install accepts.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]
      # openapi-typescript 7 requires TypeScript 5.
      - dependency-name: typescript
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
