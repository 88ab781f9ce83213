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
      # The libraries depend on the lowest versions that work (Directory.Packages.props). tools/audit.sh reports advisories for them.
      - dependency-name: Microsoft.EntityFrameworkCore.Relational
      - dependency-name: Microsoft.Extensions.*
      - dependency-name: OpenTelemetry.Api.ProviderBuilderExtensions
      - dependency-name: System.IO.Hashing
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
