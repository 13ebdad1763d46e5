using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Guests;

/// <summary>A host with the guest <c>platform_async</c> as the app "guest", and functions for it.</summary>
internal sealed class AsyncNode : IAsyncDisposable
{
    private const string Functions = """
        retry: {attempts: 1}
        fns:
          run: {rpc: , messages: , calls: ["*/*"], kvs: {"k_{}": [get, set]}}

        """;

    private readonly TaskCompletionSource _opened = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private int _arrived;
    private int _cancelled;

    internal WaverlessTestHost Host { get; private set; } = null!;

    internal IKvStore Store => Host.Store("guest");

    /// <summary>Number of calls that have started to wait in <c>net/gate</c> or <c>net/block</c>.</summary>
    internal int Arrived => Volatile.Read(ref _arrived);

    internal int Cancelled => Volatile.Read(ref _cancelled);

    /// <param name="manifest">Continues the app's manifest after the function <c>run</c>.</param>
    /// <param name="configure">Configures the host.</param>
    internal static async Task<AsyncNode> StartAsync(
        string manifest = "",
        Action<IWaverlessBuilder>? configure = null
    )
    {
        var node = new AsyncNode();
        node.Host = await WaverlessTestHost.StartAsync(node.AddFunctions + configure);
        await node.DeployAsync("guest", "platform_async", Functions + manifest);
        return node;
    }

    internal static string Error(InvocationStatus status) => $"!{(int)status - 1}";

    internal async Task DeployAsync(string app, string guest, string manifest = Functions) =>
        await Host.Apps.DeployAsync(
            app,
            AppSource.FromFiles([
                new(
                    "app.wasm",
                    await File.ReadAllBytesAsync(Path.Combine(GuestNode.Folder, guest, "app.wasm"))
                ),
                new("app.yaml", Encoding.UTF8.GetBytes(manifest)),
            ])
        );

    internal async Task<string> RunAsync(string commands, string function = "guest/run") =>
        (await Host.Invoke(function, commands)).Text;

    internal async Task<InvocationResult> TryAsync(
        string commands,
        CancellationToken ct = default
    ) =>
        await Host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new("guest/run", Payload.From(Encoding.UTF8.GetBytes(commands))), ct);

    internal Task UntilArrivedAsync(int calls) => Eventually.HoldsAsync(() => Arrived >= calls);

    internal async Task OpenAfterAsync(int calls)
    {
        await UntilArrivedAsync(calls);
        _opened.SetResult();
    }

    public ValueTask DisposeAsync()
    {
        _opened.TrySetResult();
        return Host.DisposeAsync();
    }

    private void AddFunctions(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction("net/gate", PassAsync, f => f.Rpc())
            .AddFunction("net/block", Block, f => f.Rpc())
            .AddFunction(
                "net/later",
                string () => throw new RetryLaterException(TimeSpan.FromSeconds(7)),
                f => f.Rpc()
            )
            .AddFunction("net/echo", (byte[] input) => input, f => f.Rpc())
            .AddFunction(
                "net/fail",
                async (FunctionContext context) =>
                    InvocationResult.Fail(
                        Enum.Parse<InvocationStatus>(await context.ReadTextAsync()),
                        "no"
                    ),
                f => f.Rpc()
            );

    private async Task<string> PassAsync(FunctionContext context)
    {
        var ct = context.CancellationToken;
        Interlocked.Increment(ref _arrived);
        try
        {
            await _opened.Task.WaitAsync(ct);
        }
        catch (OperationCanceledException)
        {
            Interlocked.Increment(ref _cancelled);
            throw;
        }

        return await context.ReadTextAsync();
    }

    private byte[] Block(byte[] input)
    {
        Interlocked.Increment(ref _arrived);
        ((IAsyncResult)_opened.Task).AsyncWaitHandle.WaitOne();
        return input;
    }
}
