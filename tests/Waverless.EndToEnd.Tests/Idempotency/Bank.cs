using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EndToEnd.Hosts;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Idempotency;

/// <summary>Functions that count their invocations, on hosts with the same data folder.</summary>
internal sealed class Bank : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("waverless-bank-");
    private int _runs;

    public int Runs => Volatile.Read(ref _runs);

    /// <summary>Task that slow invocations wait for.</summary>
    public TaskCompletionSource Gate { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<LiveNode> StartAsync() =>
        LiveNode.StartAsync(waverless =>
        {
            waverless.Configure(options =>
            {
                options.DataFolder = _data.FullName;
                options.DrainTimeout = TimeSpan.FromSeconds(1);
            });
            waverless.AddFunction(
                "bank/deposit",
                (FunctionContext context) => DepositAsync(context),
                f => f.Post().Get().Reads("total").Writes("total")
            );
            waverless.AddFunction(
                "bank/slow",
                async (FunctionContext context) =>
                {
                    await Gate.Task.WaitAsync(context.CancellationToken);
                    return await DepositAsync(context);
                },
                f => f.Post().Reads("total").Writes("total").Timeout(TimeSpan.FromMinutes(1))
            );
            waverless.AddFunction(
                "bank/fickle",
                (byte[] body) =>
                    Interlocked.Increment(ref _runs) == 1
                        ? throw new InvalidOperationException("the first run fails")
                        : $"run {Runs} of {Encoding.UTF8.GetString(body)}",
                f => f.Post()
            );
            waverless.AddFunction(
                "bank/immediate",
                (byte[] body) =>
                    $"run {Interlocked.Increment(ref _runs)} of {Encoding.UTF8.GetString(body)}",
                f => f.Post().Commit(CommitMode.Immediate)
            );
            waverless.AddFunction(
                "bank/hasty",
                async (FunctionContext context) =>
                {
                    await Gate.Task.WaitAsync(context.CancellationToken);
                    return await DepositAsync(context);
                },
                f => f.Post().Reads("total").Writes("total").Timeout(TimeSpan.FromSeconds(1))
            );
        });

    public void Dispose() => _data.Delete(recursive: true);

    public static async Task<HttpResponseMessage> PostAsync(
        LiveNode node,
        string path,
        string payload,
        string? key = null,
        string? prefer = null
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path);
        request.Content = new StringContent(payload);
        if (key is not null)
        {
            request.Headers.TryAddWithoutValidation("Idempotency-Key", key);
        }

        if (prefer is not null)
        {
            request.Headers.TryAddWithoutValidation("Prefer", prefer);
        }

        return await node.Client.SendAsync(request);
    }

    private async Task<InvocationResult> DepositAsync(FunctionContext context)
    {
        var text = await context.ReadTextAsync();
        var run = Interlocked.Increment(ref _runs);
        var total = await context.GetTextAsync("total") ?? "";
        await context.SetTextAsync("total", total + text);
        var response = Encoding.UTF8.GetBytes($"run {run}, total {total}{text}");
        return InvocationResult.Completed(response, "text/x-deposit");
    }
}
