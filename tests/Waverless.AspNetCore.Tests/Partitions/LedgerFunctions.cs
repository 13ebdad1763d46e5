using System.Text.Json.Serialization;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Partitions;

[Entity("entry_{Tenant}_{Name}", PartitionBy = nameof(Tenant))]
internal sealed partial record LedgerEntry(string Tenant, [property: Index] string Name);

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(LedgerEntry))]
[JsonSerializable(typeof(string))]
internal sealed partial class LedgerJson : JsonSerializerContext;

[PartitionBy("tenant")]
internal abstract class TenantFunctions;

/// <summary>Starts each kind of work. The work saves an entry with the key that it has received.</summary>
[Functions("ledger", Json = typeof(LedgerJson))]
internal sealed class LedgerFunctions : TenantFunctions
{
    [HttpTrigger("{tenant}/open", HttpVerb.Post), Writes<LedgerEntry>, Sends("note", "flow")]
    public static async Task Open(string tenant, FunctionContext context)
    {
        await context.SaveAsync(new LedgerEntry(tenant, "request"));
        await context.EnqueueTextAsync("note", "message");
        await context.EnqueueTextJobAsync("note", "job", new() { Then = "note" });
        await context.SetTimerAsync(
            new NamedTimer("due", "note", FunctionTimer.Once(DateTimeOffset.UtcNow)).WithText(
                "timer"
            )
        );
        await context.StartWorkflowAsync("ledger/flow", "workflow", LedgerJson.Default.String);
    }

    [QueueTrigger, RpcTrigger, Writes<LedgerEntry>]
    public static async Task<string> Note(string name, FunctionContext context)
    {
        await context.SaveAsync(new LedgerEntry(context.PartitionKey!, name));
        return "then";
    }

    [Workflow]
    public static async Task Flow(WorkflowContext flow, string name) =>
        await flow.Call("ledger/note", name);

    [KvTrigger("entry_{}_{}"), Reads("total"), Writes("total")]
    public static async Task Count(LedgerEntry entry, FunctionContext context) =>
        await context.SetTextAsync("total", await context.GetTextAsync("total") + entry.Name[0]);

    [HttpTrigger("{tenant}/names", HttpVerb.Get), Reads<LedgerEntry>]
    public static async Task<string> Names(FunctionContext context) =>
        string.Join(
            ' ',
            await context
                .Query<LedgerEntry>()
                .OrderBy(LedgerEntry.By.Name)
                .AllAsync()
                .Select(entry => entry.Name)
                .ToListAsync()
        );
}
