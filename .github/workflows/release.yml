name: Release

on:
  push:
    tags: ["v*"]
  # A manual run builds and checks the files, and publishes nothing.
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    if: github.event_name == 'push'
    uses: ./.github/workflows/ci.yml

  build:
    uses: ./.github/workflows/build.yml
    with:
      tag: ${{ github.event_name == 'push' && github.ref_name || '' }}

  # This job has the write permissions, so it runs no code from the repository or its dependencies.
  publish:
    if: github.event_name == 'push'
    needs: [ci, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: release
      - run: sha256sum --check --strict SHA256SUMS
        working-directory: assets
      - name: Name the image
        id: image
        run: |
          echo "name=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_OUTPUT"
          echo "digest=$(cat image-digest)" >> "$GITHUB_OUTPUT"
      - name: Sign the provenance of the files
        id: provenance
        uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
        with:
          subject-path: assets/*
      - name: Sign the provenance of the image
        uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
        with:
          subject-name: ${{ steps.image.outputs.name }}
          subject-digest: ${{ steps.image.outputs.digest }}
      - name: Push the image
        run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          skopeo copy --all --preserve-digests oci:image "docker://$IMAGE:${GITHUB_REF_NAME#v}"
        env:
          IMAGE: ${{ steps.image.outputs.name }}
          REGISTRY_AUTH_FILE: ${{ runner.temp }}/registry-auth.json
          TOKEN: ${{ github.token }}
      - name: Push the NuGet packages
        run: |
          [ -n "$API_KEY" ] || { echo "::warning::NUGET_API_KEY is not set, so the NuGet packages are only attached to the release."; exit 0; }
          dotnet nuget push 'assets/*.nupkg' --source https://api.nuget.org/v3/index.json --api-key "$API_KEY" --skip-duplicate
        env:
          API_KEY: ${{ secrets.NUGET_API_KEY }}
      - name: Create the release
        run: |
          cp "$BUNDLE" assets/provenance.sigstore.json
          gh release create "$GITHUB_REF_NAME" assets/* --verify-tag --title "Barnabas ${GITHUB_REF_NAME#v}" --notes-file notes.md
        env:
          BUNDLE: ${{ steps.provenance.outputs.bundle-path }}
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
