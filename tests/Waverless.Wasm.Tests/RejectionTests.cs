using System.Text;
using CsCheck;
using Waverless.Apps;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>Modules that cannot run are rejected at deployment with a reason.</summary>
public sealed class RejectionTests
{
    [Theory]
    [InlineData("")]
    [InlineData("(module)")]
    [InlineData("\u007fELF\u0002\u0001\u0001 machine code of somebody else")]
    public async Task Bytes_that_are_not_wasm_are_refused(string text)
    {
        var e = await RefuseAsync(Encoding.Latin1.GetBytes(text), "f");
        Assert.Equal(AppRejectionCode.ArtifactInvalid, e.Code);
        Assert.Contains("app.wasm: it is not WebAssembly", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_component_without_exports_is_rejected()
    {
        var e = await RefuseAsync([0, 0x61, 0x73, 0x6d, 0x0d, 0, 1, 0], "f");
        Assert.Contains("wasi:http/incoming-handler", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wasm_that_is_broken_is_refused()
    {
        var wasm = Wat.Assemble("(module (func (export \"f\")))");
        var e = await RefuseAsync([.. wasm, 1, 2, 3], "f");
        Assert.Equal(AppRejectionCode.ArtifactInvalid, e.Code);
        Assert.Contains("not valid WebAssembly", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_randomly_damaged_module_either_loads_or_is_rejected()
    {
        var wasm = Wat.Assemble(Guests.With("(func (export \"f\"))"));
        Gen.Select(Gen.Int[8, wasm.Length - 1], Gen.Byte)
            .Array[1, 4]
            .Seeded()
            .Sample(
                damage =>
                {
                    var damaged = (byte[])wasm.Clone();
                    foreach (var (at, value) in damage)
                    {
                        damaged[at] = value;
                    }

                    using var runtime = WasmApp.NewRuntime();
                    var version = WasmApp.Version(damaged, [WasmApp.Function("f")]);
                    try
                    {
                        var app = runtime.LoadAsync(version, default).AsTask().Result;
                        app.DisposeAsync().AsTask().Wait();
                    }
                    catch (AggregateException e)
                    {
                        Assert.IsType<AppRejectedException>(e.InnerException);
                    }
                },
                iter: 300
            );
    }

    [Fact]
    public async Task An_unknown_import_is_rejected_with_its_name_and_kind()
    {
        var e = await RefuseTextAsync(
            """
            (module (import "env" "kv_scan" (func (param i32 v128) (result i64)))
              (import "env" "table" (table 1 funcref)) (import "wasi_unstable" "x" (global i32))
              (memory (export "memory") 1) (func (export "f")))
            """
        );
        Assert.Equal(AppRejectionCode.ImportMissing, e.Code);
        Assert.Contains(
            "env.kv_scan, the table env.table, which the host does not provide.",
            e.Message,
            StringComparison.Ordinal
        );
        Assert.Contains("before WASI preview 1", e.Message, StringComparison.Ordinal);
        Assert.Contains("the global wasi_unstable.x", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_import_of_another_type_is_refused()
    {
        var e = await RefuseTextAsync(
            """
            (module (import "env" "write_result" (func (param i64)))
              (memory (export "memory") 1) (func (export "f")))
            """
        );
        Assert.Equal(AppRejectionCode.ImportMissing, e.Code);
        Assert.Contains(
            "imports env.write_result as (i64); the host provides the function (i32, i32)",
            e.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_missing_function_export_is_rejected_with_the_list_of_exports()
    {
        var e = await RefuseTextAsync(
            "(module (memory (export \"memory\") 1) (func (export \"g\")) (func (export \"h\")))"
        );
        Assert.Equal(AppRejectionCode.ExportMissing, e.Code);
        Assert.Contains(
            "does not export a function 'f', which the manifest declares. Exported functions: g, h",
            e.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_global_with_the_name_of_a_function_counts_as_a_missing_export()
    {
        var e = await RefuseTextAsync(
            "(module (memory (export \"memory\") 1) (global (export \"f\") i32 (i32.const 0)))"
        );
        Assert.Equal(AppRejectionCode.ExportMissing, e.Code);
    }

    [Fact]
    public async Task A_rejection_lists_all_reasons()
    {
        var e = await RefuseTextAsync("(module (func (export \"f\") (param i32 i32)))");
        Assert.Equal(2, e.Reasons.Length);
        Assert.Contains("memory named 'memory'", e.Reasons[0], StringComparison.Ordinal);
        Assert.Contains("'allocate' (i32) -> i32", e.Reasons[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("(param i32)", "(i32)")]
    [InlineData("(param i32 i64)", "(i32, i64)")]
    [InlineData("(param f32) (result v128) v128.const i64x2 0 0", "(f32) -> vector or reference")]
    public async Task A_function_of_another_signature_is_refused(string function, string shown)
    {
        var e = await RefuseTextAsync(
            $"(module (memory (export \"memory\") 1) (func (export \"f\") {function}))"
        );
        Assert.Equal(AppRejectionCode.ArtifactInvalid, e.Code);
        Assert.Contains(
            $"'f' is {shown}; expected no parameters, or (i32, i32)",
            e.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_allocator_of_another_signature_is_refused()
    {
        var e = await RefuseTextAsync(
            """
            (module (memory (export "memory") 1) (func (export "f") (param i32 i32))
              (func (export "allocate") (param i64) (result i32) i32.const 0))
            """
        );
        Assert.Contains(
            "'allocate' is (i64) -> i32; expected (i32) -> i32",
            e.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_memory_that_starts_beyond_the_limit_is_refused()
    {
        var e = await RefuseTextAsync(
            "(module (memory (export \"memory\") 2000) (func (export \"f\")))"
        );
        Assert.Equal(AppRejectionCode.LimitExceeded, e.Code);
        Assert.Contains(
            "starts with 131072000 bytes, but the function 'f' is limited to 67108864",
            e.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("(memory (export \"memory\") 1 2 shared)", "threads")]
    [InlineData("(memory (export \"memory\") 1) (func atomic.fence)", "threads")]
    [InlineData(
        "(memory (export \"memory\") 1) (func try catch_all end)",
        "the legacy encoding of exceptions"
    )]
    public async Task A_module_that_uses_an_unsupported_feature_is_rejected_with_the_feature_name(
        string module,
        string feature
    )
    {
        var e = await RefuseTextAsync($"(module {module} (func (export \"f\")))");
        Assert.Equal(AppRejectionCode.ArtifactInvalid, e.Code);
        Assert.True(e.Message.Contains($"it uses {feature}, which", Ordinal), e.Message);
    }

    [Fact]
    public async Task A_table_larger_than_the_limit_is_rejected()
    {
        var e = await RefuseTextAsync(
            "(module (memory (export \"memory\") 1) (table 200001 funcref) (func (export \"f\")))"
        );
        Assert.Contains("200001 elements in a table", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Compact_imports_are_rejected_as_an_unsupported_feature()
    {
        var e = await RefuseTextAsync("""(module (import "env" (item "a" (func))))""");
        Assert.Contains("not supported: compact imports", e.Message, Ordinal);
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static Task<AppRejectedException> RefuseTextAsync(string wat) =>
        RefuseAsync(Wat.Assemble(wat), "f");

    private static Task<AppRejectedException> RefuseAsync(byte[] wasm, string function) =>
        Assert.ThrowsAsync<AppRejectedException>(() =>
            WasmApp.LoadAsync(wasm, [WasmApp.Function(function)])
        );
}
