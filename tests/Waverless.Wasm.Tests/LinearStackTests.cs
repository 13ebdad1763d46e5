using Waverless.Invocations;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>Compilers keep a second stack in the guest's memory, which Wasmtime does not check.</summary>
public sealed class LinearStackTests
{
    [Theory]
    [InlineData("(i32.store (i32.const -12000) (i32.const 0))", true)]
    [InlineData("(i32.store (i32.const 70000) (i32.const 0))", false)]
    [InlineData("(call $write (i32.const -12000) (i32.const 8))", true)]
    [InlineData("(call $write (i32.const 70000) (i32.const 8))", false)]
    [InlineData("(call $abort (i32.const 16) (i32.const 64) (i32.const 1) (i32.const 1))", true)]
    [InlineData("(call $abort (i32.const 16) (i32.const 64) (i32.const 7) (i32.const 1))", false)]
    public async Task An_error_names_the_stack_if_the_failure_looks_like_its_overflow(
        string code,
        bool isOverflow
    )
    {
        Assert.SkipWhen(
            OperatingSystem.IsWindows() && code.Contains("i32.store", StringComparison.Ordinal),
            "With shadow stacks, a trap has no address."
        );
        await using var app = await WasmApp.LoadTextAsync(
            $"""
            (module (import "env" "abort" (func $abort (param i32 i32 i32 i32)))
              (import "env" "write_result" (func $write (param i32 i32)))
              (memory (export "memory") 1)
              (func (export "f") {code}))
            """,
            "f"
        );

        var result = await app.InvokeAsync("f");

        Assert.Equal(InvocationStatus.Trapped, result.Status);
        Assert.Equal(isOverflow, result.Error!.Contains("stack", StringComparison.Ordinal));
    }
}
