version: 2
updates:
  - package-ecosystem: nuget
    directories: [/]
    schedule:
      interval: weekly
    groups:
      compatible:
        update-types: [minor, patch]
        # Each needs a review of the native calls, and must not wait for a group.
        exclude-patterns: [RocksDB, Wasmtime]
    # Raising one of these makes users raise their pins or compilers.
    ignore:
      - dependency-name: Microsoft.CodeAnalysis.CSharp
      - dependency-name: Microsoft.Extensions.*
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: AWSSDK.S3
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: Azure.Storage.Blobs
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: CloudNative.*
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: Cronos
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: MassTransit.*
        update-types: ["version-update:semver-major"]
      - dependency-name: Google.Protobuf
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: Grpc.Tools
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: Npgsql*
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: OpenTelemetry*
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: RabbitMQ.Client
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: System.Diagnostics.DiagnosticSource
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: TimeZoneConverter
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: YamlDotNet
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: Yarp.ReverseProxy
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
  - package-ecosystem: npm
    directories: [/src/Waverless.AspNetCore/Dashboard/web]
    schedule:
      interval: weekly
    groups:
      compatible:
        update-types: [minor, patch]
  - package-ecosystem: cargo
    directories: [/samples/Notes/apps/markdown, /samples/Polyglot/apps/stock]
    schedule:
      interval: weekly
    groups:
      compatible:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directories: [/]
    schedule:
      interval: weekly
    groups:
      compatible:
        update-types: [minor, patch]
