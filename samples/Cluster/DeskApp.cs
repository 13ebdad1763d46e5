using System.Globalization;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace ClusterSample;

/// <summary>A ticket of the help desk. All tickets of a tenant are in one partition.</summary>
[Entity("ticket_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
internal sealed partial record Ticket(string Tenant, int Id, [property: Index] bool IsOpen);

/// <summary>
/// A help desk for many tenants. Only the routes name the partition key. The workflow of a ticket, and the
/// function that it calls, follow the key of the request.
/// </summary>
internal static class DeskApp
{
    /// <summary>Number of closed tickets that one import adds.</summary>
    public const int Imported = 250;

    public static void Add(IWaverlessBuilder waverless, int partitions) =>
        waverless
            .ConfigureApp("desk", app => app.Partitions(partitions))
            .AddFunction(
                "desk/open",
                OpenAsync,
                f =>
                    f.Post("{tenant}/tickets")
                        .PartitionBy("tenant")
                        .Writes<Ticket>()
                        .Reads("count_{tenant}_{}")
                        .Writes("count_{tenant}_{}")
                        .Sends("handle")
            )
            .AddWorkflow(
                "desk/handle",
                async (WorkflowContext flow, Ticket ticket) =>
                {
                    await flow.Sleep(TimeSpan.FromSeconds(ticket.Id % 5));
                    await flow.Call("desk/close", ticket);
                }
            )
            .AddFunction(
                "desk/close",
                CloseAsync,
                f => f.Rpc().Writes<Ticket>().Reads("count_{tenant}_{}").Writes("count_{tenant}_{}")
            )
            .AddFunction(
                "desk/import",
                ImportAsync,
                f => f.Post("{tenant}/import").PartitionBy("tenant").Writes<Ticket>()
            )
            .AddFunction(
                "desk/counts",
                ReportAsync,
                f =>
                    f.Get("{tenant}/counts")
                        .PartitionBy("tenant")
                        .Reads<Ticket>()
                        .Reads("count_{tenant}_{}")
            );

    private static async Task OpenAsync(string tenant, FunctionContext context)
    {
        var ticket = new Ticket(
            tenant,
            await CountAsync(context, $"count_{tenant}_opened"),
            IsOpen: true
        );
        await context.SaveAsync(ticket);
        await context.StartWorkflowAsync("desk/handle", ticket);
    }

    private static async Task CloseAsync(Ticket ticket, FunctionContext context)
    {
        await context.SaveAsync(ticket with { IsOpen = false });
        await CountAsync(context, $"count_{ticket.Tenant}_closed");
    }

    private static async Task ImportAsync(string tenant, FunctionContext context)
    {
        for (var id = -Imported; id < 0; id++)
        {
            await context.SaveAsync(new Ticket(tenant, id, IsOpen: false));
        }
    }

    /// <summary>Returns both counters, and the numbers of open and of closed tickets.</summary>
    private static async Task<string> ReportAsync(string tenant, FunctionContext context) =>
        string.Join(
            ' ',
            await ReadAsync(context, $"count_{tenant}_opened"),
            await ReadAsync(context, $"count_{tenant}_closed"),
            await context.Query<Ticket>().Where(Ticket.By.IsOpen == true).CountAsync(),
            await context.Query<Ticket>().Where(Ticket.By.IsOpen == false).CountAsync()
        );

    private static async Task<int> CountAsync(FunctionContext context, string key)
    {
        var count = await ReadAsync(context, key) + 1;
        await context.SetTextAsync(key, $"{count}");
        return count;
    }

    private static async Task<int> ReadAsync(FunctionContext context, string key) =>
        int.Parse(await context.GetTextAsync(key) ?? "0", CultureInfo.InvariantCulture);
}
