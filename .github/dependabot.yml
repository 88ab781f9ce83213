version: 2

updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: weekly
    groups:
      nuget:
        update-types: [minor, patch]
    ignore:
      # MySQL has no provider for a later major version of EF Core (Directory.Packages.props).
      - dependency-name: Microsoft.EntityFrameworkCore.Relational
        update-types: [version-update:semver-major]
      # Later versions require a fee from commercial users.
      - dependency-name: JsonPath.Net
      # A source generator cannot use a newer compiler API than that of the oldest supported SDK.
      - dependency-name: Microsoft.CodeAnalysis.CSharp
      # The templates reference this repository's own packages.
      - dependency-name: Barnabas.*

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: docker
    directories: [/, /samples/pipeline]
    schedule:
      interval: monthly

  - package-ecosystem: gomod
    directory: /tools/kbench
    schedule:
      interval: monthly
    groups:
      go:
        patterns: ["*"]
