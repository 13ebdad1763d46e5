using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Guides;

[Functions("desk"), PartitionBy("tenant")]
public static class Notes
{
    [HttpTrigger("{tenant}/notes/{id}", HttpVerb.Put), Writes("note_{tenant}_{id}")]
    public static async Task Save(int id, byte[] text, FunctionContext context) =>
        await context.SetAsync($"note_{context.EncodedPartitionKey}_{id}", text);
}

/// <summary>The code of docs/guides/partitions.md.</summary>
public sealed class PartitionsGuide
{
    [Fact]
    public async Task A_note_is_stored_under_its_tenant()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddNotes();
            waverless.ConfigureApp("desk", app => app.Partitions(128).Defaults(f => f.Queue(50)));
        });

        await host.Invoke("desk/save?tenant=acme.com&id=7", "text");

        Assert.NotNull(await host.Store("desk").GetAsync("note_--acme-2Ecom_7"));
    }
}
