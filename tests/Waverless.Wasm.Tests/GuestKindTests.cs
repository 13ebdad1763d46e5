using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>
/// The exports of a module determine its kind, which limits the options of its manifest.
/// </summary>
public sealed class GuestKindTests
{
    // Reads 8 bytes at a time to address 64, and returns the last ones.
    private const string CommandThatRemembers = """
        (module
          (import "wasi_snapshot_preview1" "fd_read"
            (func $read (param i32 i32 i32 i32) (result i32)))
          (import "wasi_snapshot_preview1" "fd_write"
            (func $write (param i32 i32 i32 i32) (result i32)))
          (memory (export "memory") 1)
          (data (i32.const 0) "\40\00\00\00\08\00\00\00")
          (func (export "_start")
            (if (i32.eqz (i32.load (i32.const 64)))
              (then (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8)))))
            (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 12)))))
        """;

    // Counts its initializations: _start adds 1, and _initialize adds 10.
    private const string GuestThatAnswersItsCount = """
        (import "env" "write_result" (func $result (param i32 i32)))
        (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
        (memory (export "memory") 1) (data (i32.const 0) "0")
        (func $add (param $n i32)
          (i32.store8 (i32.const 0) (i32.add (i32.load8_u (i32.const 0)) (local.get $n))))
        (func (export "count") (call $result (i32.const 0) (i32.const 1)))
        """;

    [Fact]
    public async Task A_new_deployment_that_reuses_a_command_is_rejected()
    {
        var e = await Assert.ThrowsAsync<AppRejectedException>(() =>
            WasmApp.LoadAsync(
                Wat.Assemble(CommandThatRemembers),
                [WasmApp.Function("greet", instance: InstanceMode.Reuse)]
            )
        );
        Assert.Equal(AppRejectionCode.ManifestInvalid, e.Code);
        Assert.Contains(
            "'greet' has 'instance: reuse', but the module is a WASI command",
            e.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_restored_command_with_reuse_gets_a_fresh_instance_for_each_call()
    {
        var logger = new RecordingLogger();
        await using var app = await WasmApp.LoadAsync(
            Wat.Assemble(CommandThatRemembers),
            [WasmApp.Function("greet", instance: InstanceMode.Reuse)],
            logger: logger,
            isRestored: true
        );
        Assert.Equal("first au", (await app.InvokeAsync("greet", Text("first au"))).Text);
        Assert.Equal("second b", (await app.InvokeAsync("greet", Text("second b"))).Text);
        Assert.Contains(
            "'app/greet' has 'instance: reuse'",
            Assert.Single(logger.Warnings),
            Ordinal
        );
    }

    [Fact]
    public async Task An_instance_that_has_exited_is_not_reused()
    {
        await using var app = await WasmApp.LoadAsync(
            Wat.Assemble(
                """
                (module (import "env" "write_result" (func $result (param i32 i32)))
                  (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
                  (memory (export "memory") 1) (data (i32.const 0) "0")
                  (func (export "f")
                    (i32.store8 (i32.const 0) (i32.add (i32.load8_u (i32.const 0)) (i32.const 1)))
                    (call $result (i32.const 0) (i32.const 1))
                    (call $exit (i32.const 0))))
                """
            ),
            [WasmApp.Function("f", instance: InstanceMode.Reuse)]
        );
        Assert.Equal("1", (await app.InvokeAsync("f")).Text);
        Assert.Equal("1", (await app.InvokeAsync("f")).Text);
    }

    [Theory]
    [InlineData("(func (export \"_start\") (call $add (i32.const 1)))", "1")]
    [InlineData(
        "(func (export \"_start\") (call $add (i32.const 1)) (call $exit (i32.const 0)))",
        "1"
    )]
    [InlineData("(func (export \"_initialize\") (call $add (i32.const 5)))", "5")]
    [InlineData(
        "(func (export \"_initialize\") (call $add (i32.const 5))) (func (export \"_start\") "
            + "(call $add (i32.const 1)))",
        "5"
    )]
    public async Task An_instance_is_initialized_before_its_function_runs(
        string initializer,
        string expected
    )
    {
        await using var app = await WasmApp.LoadTextAsync(
            $"(module {GuestThatAnswersItsCount} {initializer})",
            "count"
        );
        Assert.Equal(expected, (await app.InvokeAsync("count")).Text);
        Assert.Equal(expected, (await app.InvokeAsync("count")).Text);
    }

    [Theory]
    [InlineData("(call $exit (i32.const 3))")]
    [InlineData("unreachable")]
    public async Task A_function_runs_on_a_fresh_instance_if_the_start_export_fails(string end)
    {
        await using var app = await WasmApp.LoadTextAsync(
            $"(module {GuestThatAnswersItsCount} (func (export \"_start\") "
                + $"(call $add (i32.const 1)) {end}))",
            "count"
        );
        Assert.Equal("0", (await app.InvokeAsync("count")).Text);
        Assert.Equal("0", (await app.InvokeAsync("count")).Text);
    }

    [Fact]
    public async Task The_instance_created_after_a_failed_start_can_call_the_host_while_initializing()
    {
        await using var app = await WasmApp.LoadTextAsync(
            $"(module {GuestThatAnswersItsCount} "
                + "(func $begin (call $result (i32.const 0) (i32.const 1))) (start $begin) "
                + "(func (export \"go\")) (func (export \"_start\") unreachable))",
            "go"
        );
        Assert.Equal("0", (await app.InvokeAsync("go")).Text);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_main_that_returns_its_result_through_a_host_import_runs_once(int returned)
    {
        await using var app = await WasmApp.LoadTextAsync(
            $"(module {GuestThatAnswersItsCount} (func $main (export \"main\") (result i32) "
                + "(call $add (i32.const 1)) (call $result (i32.const 0) (i32.const 1)) "
                + $"(i32.const {returned})) (func (export \"_start\") (call $exit (call $main))))",
            "main"
        );
        Assert.Equal("1", (await app.InvokeAsync("main")).Text);
    }

    [Fact]
    public async Task An_initializer_that_exits_with_an_error_fails_the_call()
    {
        await using var app = await WasmApp.LoadTextAsync(
            $"(module {GuestThatAnswersItsCount} (func (export \"_initialize\") "
                + "(call $exit (i32.const 3))))",
            "count"
        );
        var result = await app.InvokeAsync("count");
        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("status 3", result.Error, Ordinal);
    }

    [Theory]
    [InlineData("(param i32 i32) (result i32)")]
    [InlineData("(result i32)")]
    public async Task A_command_that_also_exports_main_still_runs_as_a_command(string signature)
    {
        var wat = CommandThatRemembers.Insert(
            CommandThatRemembers.LastIndexOf(')'),
            $"(func (export \"main\") {signature} (i32.const 0))"
        );
        await using var app = await WasmApp.LoadTextAsync(wat, "main");
        Assert.Equal("any text", (await app.InvokeAsync("main", Text("any text"))).Text);
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static Payload Text(string text) => Payload.FromText(text);
}
