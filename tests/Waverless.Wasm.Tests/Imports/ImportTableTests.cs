using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Platform;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Imports;

public sealed class ImportTableTests
{
    private static readonly string Page = File.ReadAllText(
        Path.Combine(AppContext.BaseDirectory, "wasm-imports.md")
    );

    [Fact]
    public void The_page_declares_the_functions_of_the_host() =>
        Assert.Equal(
            ImportModule.Functions.Select(function => function.Declaration),
            Rows(@"`(\w+\(.*?)`")
        );

    [Fact]
    public void The_page_numbers_the_fields_and_errors_as_the_host_does()
    {
        Assert.Equal(
            Enum.GetValues<Field>().Select(tag => Row((int)tag, tag)),
            Rows(@"(\d+ \| `\w+`)")
        );
        var statuses = Enum.GetValues<InvocationStatus>()
            .Skip(1)
            .Select(status => Row(-(int)status, status));
        var errors = Enum.GetValues<PlatformError>()
            .OrderDescending()
            .Select(error => Row((int)error, error));
        Assert.Equal(statuses.Concat(errors), Rows(@"(-\d+ \| `\w+`)"));
    }

    [Fact]
    public async Task The_conformance_guest_imports_every_function_with_its_signature()
    {
        var path = Path.Combine(AppContext.BaseDirectory, "guests", "conformance", "app.wasm");
        var wasm = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);

        await using var app = await WasmApp.LoadAsync(wasm, [WasmApp.Function("keys")]);

        // An import is the name of its module, and then the length and text of its own name.
        var text = System.Text.Encoding.Latin1.GetString(wasm);
        Assert.All(
            ImportModule.Functions,
            function =>
                Assert.Contains(
                    $"waverless{(char)function.Name.Length}{function.Name}",
                    text,
                    StringComparison.Ordinal
                )
        );
    }

    [Theory]
    [InlineData("wasi_snapshot_preview1", "random_get", CommitMode.Immediate, RuntimeSettings.None)]
    [InlineData("waverless", "random_fill", CommitMode.Atomic, RuntimeSettings.None)]
    [InlineData(
        "waverless",
        "event_next",
        CommitMode.Atomic,
        RuntimeSettings.Batch | RuntimeSettings.ValueAtEvent
    )]
    public async Task The_imports_select_the_commit_mode_and_the_settings(
        string module,
        string name,
        CommitMode commit,
        RuntimeSettings settings
    )
    {
        await using var app = await WasmApp.LoadTextAsync(
            $"""
            (module (import "{module}" "{name}" (func (param i32 i32) (result i32)))
              (memory (export "memory") 1) (func (export "run")))
            """,
            "run"
        );

        Assert.Equal(
            (commit, settings),
            (app.Loaded.Traits.DefaultCommit, app.Loaded.Traits.SupportedSettings)
        );
    }

    [Theory]
    [InlineData(2, InvocationStatus.Completed, "tea")]
    [InlineData(9, InvocationStatus.Failed, "")]
    public async Task A_command_that_exits_with_0_succeeds_unless_it_ignored_an_error(
        int stream,
        InvocationStatus status,
        string response
    )
    {
        await using var app = await WasmApp.LoadTextAsync(
            $"""
            (module (import "waverless" "stream_write" (func $write (param i32 i32 i32) (result i32)))
              (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
              (memory (export "memory") 1) (data (i32.const 0) "tea")
              (func (export "_start")
                (drop (call $write (i32.const {stream}) (i32.const 0) (i32.const 3)))
                (call $exit (i32.const 0))))
            """,
            "run"
        );

        var result = await app.InvokeAsync("run", ct: TestContext.Current.CancellationToken);

        Assert.Equal((status, response), (result.Status, result.Text));
    }

    [Theory]
    [InlineData(InvocationStatus.Conflict)]
    [InlineData(InvocationStatus.Unavailable)]
    [InlineData(InvocationStatus.LockLost)]
    [InlineData(InvocationStatus.Deadlock)]
    [InlineData(InvocationStatus.Diverged)]
    [InlineData(InvocationStatus.TimedOut)]
    public void A_refusal_that_the_node_needs_is_no_error_code(InvocationStatus status) =>
        Assert.Null(PlatformFailure.From(new InvocationRefusedException(status, "refused")));

    [Fact]
    public async Task An_initializer_that_traps_after_a_write_is_not_skipped()
    {
        await using var app = await WasmApp.LoadTextAsync(
            """
            (module (import "waverless" "kv_delete" (func $delete (param i32 i32 i32) (result i32)))
              (memory (export "memory") 1) (data (i32.const 0) "tea") (func (export "run"))
              (func (export "_start") (call $delete (i32.const 0) (i32.const 0) (i32.const 3)) unreachable))
            """,
            "run"
        );

        var result = await app.InvokeAsync("run", ct: TestContext.Current.CancellationToken);

        Assert.Equal(InvocationStatus.Trapped, result.Status);
    }

    private static string Row(int number, Enum name) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{number} | `{JsonNamingPolicy.SnakeCaseLower.ConvertName(name.ToString())}`"
        );

    private static IEnumerable<string> Rows(string pattern) =>
        Regex.Matches(Page, @"(?m)^\| " + pattern).Select(row => row.Groups[1].Value);
}
