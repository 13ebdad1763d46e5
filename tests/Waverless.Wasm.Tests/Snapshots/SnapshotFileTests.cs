using Waverless.Apps;
using Waverless.Wasm.Components;
using Waverless.Wasm.Files;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Snapshots;

/// <summary>An initialization reads the files of its own version, and keeps them open.</summary>
public sealed class SnapshotFileTests : IDisposable
{
    private const string Open = "(call $wasi_open (i32.const 0))";
    private const string Truncate = "(call $wasi_open (i32.const 8))";
    private const string Unlink = "(drop (call $unlink (i32.const 3) (i32.const 8) (i32.const 1)))";
    private const string Read =
        "(drop (call $fd_read (i32.load (i32.const 16)) (i32.const 0) (i32.const 1) (i32.const 20)))";

    private readonly FileGuest _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(Open + Read, "", "one")]
    [InlineData(Open + Read, Read, "two")]
    [InlineData(Open + Read, Unlink + Read, "two")]
    [InlineData(
        "(call $open (i32.const 8) (i32.const 1) (i32.const 16))",
        """
            (call $open (i32.const 12) (i32.const 1) (i32.const 20))
            (call $read (i32.load (i32.const 16)) (i32.const 32) (i32.const 3) (i32.const 6) (i32.const 20))
            """,
        "six"
    )]
    public async Task Each_instance_continues_with_the_files_of_the_new_version(
        string initialize,
        string call,
        string expected
    )
    {
        await using var app = await DeployAsync(Build(initialize, call));

        Assert.Equal(expected, await SnapshotTests.CallAsync(app));
        Assert.Equal(expected, await SnapshotTests.CallAsync(app));
        Assert.Empty(Directory.GetDirectories(Path.Combine(_folder.Folder, "cache")));
    }

    [Theory]
    [InlineData(Unlink, "changed files")]
    [InlineData(Truncate, "changed files")]
    [InlineData(
        "(drop (call $renumber (i32.const 2) (i32.const 1)))",
        "replaced a standard stream"
    )]
    public async Task A_change_that_instances_would_not_see_rejects_the_app(
        string initialize,
        string reason
    )
    {
        var e = await Assert.ThrowsAsync<AppRejectedException>(() =>
            DeployAsync(Build(initialize, ""))
        );

        Assert.Contains(reason, e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_component_keeps_its_files_streams_and_pollables()
    {
        await using var app = await DeployAsync(
            SystemComponent.Build(
                """
                (global.set $out (call $stdout))
                (global.set $ready (call $subscribe (global.get $out)))
                (global.set $file (call $open-a))
                (global.set $in (call $stream (global.get $file)))
                (call $skip (global.get $in) (i64.const 3) (i32.const 16))
                """,
                """
                (call $block (global.get $ready))
                (call $splice (global.get $out) (global.get $in) (i64.const 3) (i32.const 16))
                (call $splice (global.get $out) (call $stream (global.get $file))
                  (i64.const 3) (i32.const 16))
                """
            )
        );

        Assert.Equal("twoone", await SnapshotTests.CallAsync(app));
        Assert.Equal("twoone", await SnapshotTests.CallAsync(app));
    }

    private static byte[] Build(string initialize, string call) =>
        Wat.Assemble(
            $"""
            (module
              (import "wasi_snapshot_preview1" "fd_read" (func $fd_read (param i32 i32 i32 i32) (result i32)))
              (import "wasi_snapshot_preview1" "fd_renumber" (func $renumber (param i32 i32) (result i32)))
              (import "wasi_snapshot_preview1" "path_unlink_file"
                (func $unlink (param i32 i32 i32) (result i32)))
              (import "wasi_snapshot_preview1" "path_open"
                (func $path_open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
              {Guests.Prelude} {Guests.Integers(0, 32, 3, 'a', 'b')}
              (func $wasi_open (param $flags i32)
                (drop (call $path_open (i32.const 3) (i32.const 0) (i32.const 8) (i32.const 1)
                  (local.get $flags) (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 16))))
              (func (export "_initialize") {initialize})
              (func (export "f") {call} (call $result (i32.const 32) (i32.const 3))))
            """
        );

    /// <summary>Like a node, replaces the files in the app's folder after the version has loaded.</summary>
    private async Task<WasmApp> DeployAsync(byte[] wasm)
    {
        _folder.Add("a", "old");
        _folder.Add("b", "another file");
        var app = await WasmApp.LoadManifestAsync(
            wasm,
            "snapshot: true\nwasi: {writable_files: true}\nfns: {f: }",
            new() { CacheFolder = Path.Combine(_folder.Folder, "cache") },
            filesFolder: _folder.Folder,
            files: [new("files/a", "onetwosix"u8.ToArray())]
        );
        _folder.Add("a", "onetwosix");
        return app;
    }
}
