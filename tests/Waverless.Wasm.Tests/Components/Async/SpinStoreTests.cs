using Waverless.Contracts.Runtime;
using Waverless.Kv;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Components.Async;

public sealed class SpinStoreTests
{
    [Fact]
    public async Task A_read_waits_for_an_earlier_write_without_a_thread()
    {
        var wasm = await File.ReadAllBytesAsync(
            Path.Combine(AppContext.BaseDirectory, "guests", "wasi_async", "app.wasm"),
            TestContext.Current.CancellationToken
        );
        await using var app = await WasmApp.LoadManifestAsync(
            wasm,
            "fns: {run: {rpc: , wasi: {args: [slow-store]}, kvs: {'{*}': [get, set]}}}"
        );
        var commit = new TaskCompletionSource<CommitResult>();
        var host = new TestHost { OnCommit = () => new(commit.Task), ["a"] = "earlier" };

        var running = app.InvokeAsync("run", host: host, ct: TestContext.Current.CancellationToken);
        host["a"] = "later";
        commit.SetResult(CommitResult.Committed(default));

        var result = await running;
        Assert.Equal("later"u8, result.Body.Span);
    }
}
