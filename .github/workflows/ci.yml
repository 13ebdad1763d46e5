name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The scripts install Debian's packages, and some tests create mounts and network namespaces.
    container:
      image: node:22-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/prepare-container
      - run: .ci/run
        env:
          WAVERLESS_REQUIRE_QUIC: "1"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results
          path: artifacts/test-results

  sql-server:
    # A release does not wait for SQL Server, which the manual lists as untested.
    if: github.ref_type != 'tag'
    strategy:
      fail-fast: false
      matrix:
        snapshot: ["on", "off"]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    services:
      sql-server:
        image: mcr.microsoft.com/mssql/server:2022-latest
        env:
          ACCEPT_EULA: "Y"
          # The server exists only during this job, and listens on loopback.
          MSSQL_SA_PASSWORD: Only-for-this-job-1
        ports:
          - 127.0.0.1:1433:1433
        options: >-
          --health-cmd "/opt/mssql-tools18/bin/sqlcmd -C -b -U sa -P Only-for-this-job-1 -Q 'SELECT 1'"
          --health-interval 5s --health-retries 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: >-
          dotnet test -c Release --project tests/Waverless.EntityFrameworkCore.Tests
          --filter-method '*.SQL_Server_keeps_the_contract'
        env:
          WAVERLESS_TEST_FULL: "2"
          WAVERLESS_TEST_SQLSERVER: >-
            Server=127.0.0.1,1433;User Id=sa;Password=Only-for-this-job-1;TrustServerCertificate=true
          WAVERLESS_TEST_SQLSERVER_SNAPSHOT: ${{ matrix.snapshot }}

  other-systems:
    # A release does not wait for these systems, which docs/start/platforms.md does not list as tested.
    if: github.ref_type != 'tag'
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet test -c All
