using System.Text;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.CrashNode;

/// <summary>Tickets of several tenants, each with a message that must be processed once.</summary>
internal static class Desk
{
    /// <summary>Adds the app.</summary>
    /// <param name="waverless">The node's builder.</param>
    /// <param name="partitions">Number of partitions.</param>
    /// <param name="isHolding">Whether the messages stay unfinished, so that they have to move.</param>
    public static void AddTo(IWaverlessBuilder waverless, int partitions, bool isHolding) =>
        waverless
            .ConfigureApp("desk", app => app.Partitions(partitions))
            .AddFunction(
                "desk/open",
                OpenAsync,
                f => f.Post().PartitionBy("tenant").Writes("opened_{tenant}_{}").Sends("file")
            )
            .AddFunction(
                "desk/file",
                async (Ticket ticket, FunctionContext context, CancellationToken ct) =>
                {
                    await Task.Delay(isHolding ? Timeout.Infinite : 0, ct);
                    var key = $"filed_{ticket.Tenant}_{ticket.Id}";
                    await context.SetTextAsync(key, await context.GetTextAsync(key) + "1");
                },
                f =>
                    f.OnMessage()
                        .PartitionBy("tenant")
                        .Reads("filed_{tenant}_{}")
                        .Writes("filed_{tenant}_{}")
            );

    /// <summary>Lists up to 1,000 keys of an app as lines of the form <c>key=value</c>.</summary>
    public static async Task<string> ListAsync(IKvStore store) =>
        string.Join(
            '\n',
            from entry in (await store.ScanAsync(KvRange.Prefix(default, 1_000))).Entries
            select $"{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}"
        );

    private static async Task OpenAsync(Ticket ticket, FunctionContext context)
    {
        await context.SetTextAsync($"opened_{ticket.Tenant}_{ticket.Id}", "1");
        await context.EnqueueJsonAsync("file", ticket);
    }

    private sealed record Ticket(string Tenant, int Id);
}
