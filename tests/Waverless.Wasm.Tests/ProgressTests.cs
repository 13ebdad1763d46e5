using Waverless.Contracts.Runtime;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>Guests report the progress of their job.</summary>
public sealed class ProgressTests
{
    private const string Command = """
        (module
          (import "env" "report_progress" (func $report (param i32 i32 i32 i32)))
          (memory (export "memory") 1)
          (data (i32.const 16) "page 3")
          (func (export "_start")
            (call $report (i32.const 3) (i32.const 10) (i32.const 16) (i32.const 6))
            (call $report (i32.const 10) (i32.const 10) (i32.const 0) (i32.const 0))))
        """;

    [Fact]
    public async Task Progress_is_reported_as_done_divided_by_total()
    {
        await using var app = await WasmApp.LoadTextAsync(Command, "import");
        var host = new TestHost();

        var result = await app.Loaded.InvokeAsync(app.Call("import"), host, default);

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal([(0.3, "page 3"), (1, null)], host.Progress);
    }
}
