version: 2
updates:
  - package-ecosystem: nuget
    directories: [/]
    schedule:
      interval: weekly
    groups:
      compatible:
        update-types: [minor, patch]
    # These are the oldest versions that users' projects and compilers may have.
    ignore:
      - dependency-name: Microsoft.CodeAnalysis.CSharp
      - dependency-name: Microsoft.Extensions.*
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
