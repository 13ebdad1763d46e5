using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Guides;

public sealed class LongWorkGuide
{
    [Fact]
    public async Task A_chain_changes_each_entity_once_and_an_export_contains_all()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddFunction(
                "club/export",
                async (FunctionContext context) =>
                {
                    await using var file = await context.OpenBlobWriteAsync("fees.csv");
                    await foreach (var fee in context.Query<Fee>().AllAsync())
                    {
                        await file.WriteAsync(Encoding.UTF8.GetBytes($"{fee.Id},{fee.Cents}\n"));
                    }

                    await context.CommitAsync(new KvBatch().SetBlob(await file.CompleteAsync()));
                },
                f => f.OnMessage().Reads<Fee>().Writes("fees.csv").Timeout(TimeSpan.FromHours(1))
            );
            waverless.AddFunction(
                "club/raise",
                async (FeeRaise raise, FunctionContext context) =>
                {
                    var page = await context.Query<Fee>().PageAfterAsync(raise.Cursor, 500);
                    foreach (var fee in page.Items)
                    {
                        await context.SaveAsync(fee with { Cents = fee.Cents + raise.Cents });
                    }

                    if (page.Next is { } next)
                    {
                        await context.EnqueueJsonAsync("raise", raise with { Cursor = next });
                    }
                },
                f => f.OnMessage().Writes<Fee>().Sends("raise")
            );
        });
        var (store, jobs) = (host.Store("club"), host.Services.GetRequiredService<IJobs>());
        var ids = Enumerable.Range(0, 1_200).ToList();
        await store.SaveManyAsync(ids.Select(id => new Fee(id, 100)));

        await store.EnqueueJsonAsync("raise", new FeeRaise(5, null));
        await host.RunUntilIdleAsync();
        await jobs.WaitAsync(await jobs.EnqueueAsync("club/export"));

        var lines = (await store.GetTextAsync("fees.csv"))!.TrimEnd().Split('\n');
        Assert.Equal(ids.Select(id => $"{id},105").Order(), lines.Order());
    }
}

[Entity("fee_{Id}")]
public sealed partial record Fee(int Id, int Cents);

public sealed record FeeRaise(int Cents, string? Cursor);
