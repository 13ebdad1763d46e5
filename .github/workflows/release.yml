name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The released programs come from earlier commits.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Compare the tag with the version
        run: |
          version=$(dotnet msbuild src/Waverless.Core -getProperty:Version)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME; expected v$version, as in Directory.Build.props."
            exit 1
          fi
      - run: dotnet pack -c Release -p:AllAnalyzers=true -p:GenerateSBOM=true
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/package/release
          if-no-files-found: error
      - run: .ci/released

  publish:
    needs: [checks, pack]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v5
        with:
          name: packages
          path: packages
      - name: Push the packages
        run: dotnet nuget push 'packages/*.nupkg' --source "$FEED" --api-key "$KEY" --skip-duplicate
        env:
          FEED: ${{ vars.NUGET_FEED }}
          KEY: ${{ secrets.NUGET_API_KEY }}
      - name: Create the release from the changelog
        run: |
          awk '/^## / { section++; next } section == 1' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" packages/*.nupkg --verify-tag --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}
