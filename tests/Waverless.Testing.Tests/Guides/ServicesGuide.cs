using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Testing.Guides;

/// <summary>The code of docs/guides/services.md.</summary>
public sealed class ServicesGuide
{
    [Fact]
    public async Task A_service_saves_and_enqueues_for_its_function()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddFunction("billing/mail", (Bill bill) => { }, f => f.OnMessage());
            waverless.Services.AddScoped<Billing>();
            waverless.AddBillFunctions();
        });
        await host.Invoke("billing/issue", new Bill(7));
        await host.RunUntilIdleAsync();
        Assert.Single(host.Invocations.Of("billing/mail"));
        Assert.NotNull(await host.Services.GetRequiredService<IKvStore>().GetAsync(Bill.KeyOf(7)));
    }

    [Fact, ExpectsLog(Faults.Functions)]
    public async Task A_write_outside_the_transaction_survives_a_failure()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "billing/pay",
                async (IKvStore store) =>
                {
                    await store.OutsideTransaction().SetTextAsync("last_attempt", "declined");
                    throw new IOException();
                }
            )
        );
        await Assert.ThrowsAnyAsync<Exception>(() => host.Invoke("billing/pay"));
        Assert.Equal("declined", await host.Store("billing").GetTextAsync("last_attempt"));
    }

    [Fact, ExpectsLog(Faults.Functions)]
    public async Task A_service_or_client_that_has_left_the_transaction_sends_despite_a_failure()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddReceiptFunctions();
            waverless.AddFunctionClient(caller => new ReceiptClient(caller));
            waverless.Services.AddScoped<Publisher>();
            waverless
                .AddFunction("billing/mail", (Bill bill) => { }, f => f.OnMessage())
                .AddFunction(
                    "billing/pay",
                    async (Publisher publisher, ReceiptClient client) =>
                    {
                        await publisher.PublishAsync(new(7));
                        await client.OutsideTransaction().EnqueuePrintAsync("7");
                        throw new IOException();
                    }
                );
        });
        await Assert.ThrowsAnyAsync<Exception>(() => host.Invoke("billing/pay"));
        await host.RunUntilIdleAsync();
        Assert.Single(host.Invocations.Of("billing/mail"));
        Assert.Single(host.Invocations.Of("receipts/print"));
    }
}

[Entity("bill_{Id}")]
public sealed partial record Bill(int Id);

public sealed class Billing(IKvStore store, IJobs jobs)
{
    public async Task IssueAsync(Bill bill)
    {
        await store.SaveAsync(bill);
        await jobs.EnqueueJsonAsync("billing/mail", bill);
    }
}

[Functions("billing", Json = typeof(BillJson))]
public sealed class BillFunctions(Billing billing)
{
    [HttpTrigger(HttpVerb.Post), Writes<Bill>, Sends("mail")]
    public Task IssueAsync(Bill bill) => billing.IssueAsync(bill);
}

public sealed class Publisher(IJobs jobs)
{
    private readonly IJobs _jobs = jobs.OutsideTransaction();

    public async Task PublishAsync(Bill bill) => await _jobs.EnqueueJsonAsync("billing/mail", bill);
}

[Functions("receipts")]
public static class ReceiptFunctions
{
    [QueueTrigger]
    public static void Print(string text) { }
}

[FunctionClient(typeof(ReceiptFunctions))]
public sealed partial class ReceiptClient;

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Bill))]
internal sealed partial class BillJson : JsonSerializerContext;
