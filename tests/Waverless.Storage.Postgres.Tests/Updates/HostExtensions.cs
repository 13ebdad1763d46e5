using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Updates;

internal static class HostExtensions
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>Calls a function once, and fails the test unless the function completes.</summary>
    public static async Task<string> CompleteAsync(this PostgresHost host, string function)
    {
        var request = new InvocationRequest(FunctionAddress.Parse(function), Payload.None);
        var result = await host.Node.Invoker.InvokeAsync(request, Ct);
        Assert.True(result.IsCompleted, $"{function}: {result.Status}: {result.Error}");
        return result.Text;
    }

    public static bool Serves(this PostgresHost host, string app) =>
        host.Node.Cluster!.Owners.IsServed(new PartitionId(app, 0));

    public static async Task<int> CountAsync(this PostgresHost host, string app, string prefix)
    {
        var count = 0;
        for (KvRange? rest = KvRange.Prefix(prefix); rest is { } range; )
        {
            var page = await host.Node.Engine.ScanAsync(new(app, 0), range, default, Ct);
            count += page.Entries.Count;
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return count;
    }

    public static async Task<int> CountDeadLettersAsync(this PostgresHost host) =>
        (await host.Node.DeadLetters.ListAsync(new(), Ct)).Letters.Count;

    /// <summary>Returns the worst result of the host's health checks.</summary>
    public static async Task<HealthReportEntry> HealthAsync(this PostgresHost host)
    {
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        return (await checks.CheckHealthAsync(Ct)).Entries.Values.MinBy(entry => entry.Status);
    }
}
