using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Nodes;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>
/// If a function in a process ignores its cancellation, its event is not retried before the
/// function has ended.
/// </summary>
public sealed class OverdueTests : IDisposable
{
    private const string Manifest = """
        fns:
          outlast: {messages: , limits: {timeout: 1s}}
          enqueue: {rpc: , sends: [tested/outlast]}
          exit: {rpc: }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-late-").FullName;

    private string Written => Path.Combine(_folder, "written");

    [FullRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionOverdue)]
    public async Task An_overdue_event_is_retried_after_the_function_has_ended()
    {
        await using var node = await StartOverdueAsync();
        Assert.Equal("begin ", await File.ReadAllTextAsync(Written));

        await LetEndAsync();

        await WritesAsync("begin end begin end ");
        await Eventually.HoldsAsync(() => Task.FromResult(!Overdue(node).Any()));
    }

    [FullRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionOverdue, LogId.ProcessEnded)]
    public async Task An_overdue_event_is_retried_after_the_process_has_exited()
    {
        await using var node = await StartOverdueAsync();
        await LetEndAfterAsync(() => node.CallAsync("exit", "3"));
        await WritesAsync("begin begin end ");
    }

    [FullRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionOverdue, LogId.ProcessEnded)]
    public async Task Deploying_a_new_version_stops_the_overdue_process_and_retries_the_event()
    {
        await using var node = await StartOverdueAsync();
        var next = ProcessPackage.OfFunctions("env: {VERSION: next}\n" + Manifest);
        await LetEndAfterAsync(() =>
            node.Services.GetRequiredService<AppInstaller>().InstallAsync(next, default)
        );
        await WritesAsync("begin begin end ");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static IEnumerable<FunctionAddress> Overdue(ProcessNode node) =>
        node.Services.GetRequiredService<Node>().Overdue;

    /// <summary>Starts a node with a function that is reported as overdue.</summary>
    private async Task<ProcessNode> StartOverdueAsync()
    {
        var node = await ProcessNode.StartAsync(
            ProcessPackage.OfFunctions(Manifest),
            options =>
            {
                options.SilenceTimeout = TimeSpan.FromSeconds(4);
                options.StopTimeout = TimeSpan.FromSeconds(1);
            }
        );
        await node.TextAsync("enqueue", $"tested/outlast {Written}");
        await Eventually.HoldsAsync(() => Task.FromResult(Overdue(node).Any()));
        Assert.Equal("tested/outlast", Assert.Single(Overdue(node)).ToString());
        await Eventually.HoldsAsync(() =>
            Task.FromResult(node.Logs.GetSnapshot().Any(log => log.Id.Id == 1405))
        );
        return node;
    }

    /// <summary>Lets only the second invocation end.</summary>
    private async Task LetEndAfterAsync(Func<Task> end)
    {
        await end();
        await WritesAsync("begin begin ");
        await LetEndAsync();
    }

    private Task LetEndAsync() => File.WriteAllTextAsync(Written + ".go", "");

    private Task WritesAsync(string expected) =>
        Eventually.HoldsAsync(async () =>
            (await File.ReadAllTextAsync(Written)).StartsWith(expected, StringComparison.Ordinal)
        );
}
