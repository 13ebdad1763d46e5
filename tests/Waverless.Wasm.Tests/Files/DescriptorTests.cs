using Waverless.Apps;
using Waverless.Wasm.Support;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Files;

/// <summary>The descriptors of WASI preview 1, also across invocations.</summary>
public sealed class DescriptorTests : IDisposable
{
    // $open takes the address of a name of 5 bytes. $next returns a byte, or the error number.
    private const string Prelude = """
        (import "wasi_snapshot_preview1" "path_open"
          (func $path (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "fd_read"
          (func $read (param i32 i32 i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "fd_close"
          (func $close (param i32) (result i32)))
        (import "wasi_snapshot_preview1" "fd_renumber"
          (func $renumber (param i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "fd_fdstat_get"
          (func $status (param i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "fd_fdstat_set_rights"
          (func $rights (param i32 i64 i64) (result i32)))
        (import "wasi_snapshot_preview1" "fd_prestat_dir_name"
          (func $name (param i32 i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "sock_shutdown"
          (func $shutdown (param i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "poll_oneoff"
          (func $poll (param i32 i32 i32 i32) (result i32)))
        (import "env" "write_result" (func $result (param i32 i32)))
        (memory (export "memory") 4)
        (global $file (mut i32) (i32.const 0))
        (data (i32.const 0) "\10\00\00\00\01\00\00\00")
        (data (i32.const 100) "firstothertmp/a\ff")
        (func $open (param $name i32) (param $flags i32) (result i32) (local $error i32)
          (local.set $error (call $path (i32.const 3) (i32.const 0) (local.get $name) (i32.const 5)
            (local.get $flags) (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 8)))
          (select (local.get $error) (i32.load (i32.const 8)) (local.get $error)))
        (func $next (param $file i32) (result i32) (local $error i32)
          (local.set $error (call $read (local.get $file) (i32.const 0) (i32.const 1) (i32.const 8)))
          (select (local.get $error) (i32.load8_u (i32.const 16)) (local.get $error)))
        """;

    private const string OpenFirst = "(call $open (i32.const 100) (i32.const 0))";
    private const string CreateTemporary = "(call $open (i32.const 110) (i32.const 1))";
    private const string ReadKept =
        "(drop (call $open (i32.const 105) (i32.const 0))) (call $next (global.get $file))";

    private readonly FileGuest _guest = new();

    public DescriptorTests()
    {
        _guest.Add("first", "abc");
        _guest.Add("other", "xyz");
    }

    public void Dispose() => _guest.Dispose();

    [Theory]
    [InlineData("(call $name (i32.const 3) (i32.const 32) (i32.const 0))", 37)]
    [InlineData("(call $shutdown (i32.const 1) (i32.const 1))", 57)]
    [InlineData("(call $open (i32.const 111) (i32.const 0))", 25)]
    [InlineData(
        "(drop (call $close (i32.const 2))) (call $status (i32.const 2) (i32.const 32))",
        8
    )]
    [InlineData(
        $"(drop (call $renumber {OpenFirst} (i32.const 0))) (call $next (i32.const 0))",
        'a'
    )]
    [InlineData("(call $renumber (i32.const 1) (i32.const 99))", 8)]
    [InlineData($"(drop (call $rights (i32.const 3) (i64.const 0) (i64.const 0))) {OpenFirst}", 76)]
    [InlineData("(call $rights (i32.const 0) (i64.const 66) (i64.const 0))", 76)]
    [InlineData(
        "(call $poll (i32.const 256) (i32.const 131072) (i32.const 2048) (i32.const 8))",
        0
    )]
    [InlineData(
        "(call $poll (i32.const 256) (i32.const 131072) (i32.const 2049) (i32.const 8))",
        28
    )]
    public async Task A_call_on_a_descriptor_has_the_specified_result(string call, int expected)
    {
        await using var app = await LoadAsync("(i32.const 0)", call, InstanceMode.Fresh);

        Assert.Equal((expected, expected), (await RunAsync(app), await RunAsync(app)));
    }

    [Fact]
    public async Task A_reused_instance_continues_to_read_an_open_file_of_the_package()
    {
        await using var app = await LoadAsync(OpenFirst, ReadKept, InstanceMode.Reuse);

        Assert.Equal(('a', 'b'), (await RunAsync(app), await RunAsync(app)));
    }

    [Fact]
    public async Task A_temporary_file_of_an_earlier_invocation_is_a_bad_descriptor()
    {
        await using var app = await LoadAsync(CreateTemporary, ReadKept, InstanceMode.Reuse);

        Assert.Equal((0, 8), (await RunAsync(app), await RunAsync(app)));
    }

    [Fact]
    public async Task A_reused_instance_that_never_closes_files_keeps_working()
    {
        await using var app = await LoadAsync("(i32.const 0)", OpenFirst, InstanceMode.Reuse);

        for (var call = 0; call < GuestDescriptors.KeptMax * 2; call++)
        {
            Assert.Equal(5 + Math.Min(call, GuestDescriptors.KeptMax), await RunAsync(app));
        }
    }

    private static async Task<int> RunAsync(WasmApp app)
    {
        var result = await app.InvokeAsync("run");
        Assert.True(result.IsCompleted, result.Error);
        return BitConverter.ToInt32(result.Body.Span);
    }

    private Task<WasmApp> LoadAsync(string file, string run, InstanceMode instance) =>
        WasmApp.LoadAsync(
            Wat.Assemble(
                $"""
                (module {Prelude}
                  (func (export "_initialize") (global.set $file {file}))
                  (func (export "run")
                    (i32.store (i32.const 64) (block (result i32) {run}))
                    (call $result (i32.const 64) (i32.const 4))))
                """
            ),
            [WasmApp.Function("run", instance: instance)],
            _guest.Folder
        );
}
