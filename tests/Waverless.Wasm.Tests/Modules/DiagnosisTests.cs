using System.Text;
using Waverless.Apps;
using Waverless.Contracts.Runtime;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Modules;

/// <summary>Rejections, warnings and failures say what is wrong in a few lines.</summary>
public sealed class DiagnosisTests
{
    [Theory]
    [InlineData("extism:host/env", "alloc", "Extism")]
    [InlineData("env", "emscripten_resize_heap", "Emscripten")]
    [InlineData("spin-config", "get-config", "Spin's old interface")]
    [InlineData("./shop_bg.js", "__wbg_log_1", "wasm-bindgen")]
    [InlineData("gojs", "runtime.wasmExit", "GOOS=wasip1")]
    [InlineData("env", "write_reslt", "Did you mean env.write_result?")]
    public async Task Many_unknown_imports_give_a_short_rejection_before_compiling(
        string module,
        string name,
        string hint
    )
    {
        var others = string.Concat(
            Enumerable.Range(0, 300).Select(n => $"(import \"m{n % 9}\" \"f{n}\" (func))")
        );
        var text = $"(module (import \"{module}\" \"{name}\" (func)) {others} (func i32.add))";
        var e = await Assert.ThrowsAsync<AppRejectedException>(() =>
            WasmApp.LoadTextAsync(text, "f")
        );

        Assert.Contains(hint, e.Message, StringComparison.Ordinal);
        Assert.InRange(e.Message.Length, 0, 800);
    }

    [Theory]
    [InlineData("", "rpc: ", 1)]
    [InlineData("", "timer: {every: 1m}", 0)]
    [InlineData("(import \"env\" \"write_result\" (func (param i32 i32)))", "rpc: ", 0)]
    [InlineData(
        "(import \"env\" \"kv_batch_ope\" (func (param i32 i32 i32)))",
        "rpc: , kvs: {k: [set]}",
        0
    )]
    [InlineData(
        "(import \"env\" \"kv_batch_ope\" (func (param i32 i32 i32)))",
        "rpc: , kvs: {k: [get]}",
        1
    )]
    public async Task A_function_that_can_neither_respond_nor_write_gets_a_warning(
        string import,
        string keys,
        int count
    )
    {
        var wasm = Wat.Assemble(
            $"""(module {import} (memory (export "memory") 1) (func (export "f") (result i32) i32.const 7))"""
        );
        await using var app = await WasmApp.LoadManifestAsync(wasm, "fns: {f: {" + keys + "}}");

        Assert.Equal(count, app.Loaded.Traits.Warnings.Length);
    }

    [Fact]
    public void Standard_error_keeps_both_ends_and_a_panic_after_the_log_is_full()
    {
        var (output, host) = (new GuestOutput(), new TestHost());
        foreach (
            var text in new[]
            {
                "1\n\n2\n3\n4\n5\n",
                new('x', GuestOutput.LogBytesMax),
                "\npanic: no\na\nb\nc\nd\ne\nf\ng",
            }
        )
        {
            output.AppendLog(host, Encoding.UTF8.GetBytes(text), isError: true);
        }

        Assert.Equal(
            "1\n2\n3\n4\n5\n...\npanic: no\na\n...\nc\nd\ne\nf\ng",
            output.ReadErrors(host)
        );
        Assert.DoesNotContain(host.Logged, entry => entry.Message == "g");
    }
}
