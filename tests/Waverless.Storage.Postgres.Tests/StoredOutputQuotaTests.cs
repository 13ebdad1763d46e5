using Microsoft.Extensions.DependencyInjection;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres;

public sealed class StoredOutputQuotaTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless-output-");

    public void Dispose() => _folder.Delete(recursive: true);

    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.CallOutputDropped)]
    public async Task A_quota_counts_the_output_from_before_a_restart(bool usesPostgres)
    {
        var database = usesPostgres ? SharedServer.NewSchema() : null;

        Assert.Equal(3, await CountItemsAsync(database, quota: null));
        Assert.Equal(2, await CountItemsAsync(database, quota: 55_000));
        Assert.Equal(1, await CountItemsAsync(database, quota: 65_000));
    }

    private async Task<int> CountItemsAsync(string? database, long? quota)
    {
        await using var host = await PostgresHost.StartAsync(waverless =>
        {
            if (database is null)
            {
                waverless.Configure(options => options.DataFolder = _folder.FullName);
            }
            else
            {
                waverless.UsePostgres(database);
            }

            if (quota is { } bytes)
            {
                waverless.ConfigureApp("app", app => app.OutputQuota(bytes));
            }

            waverless
                .AddFunction(
                    "app/work",
                    (FunctionContext call) =>
                    {
                        call.AppendOutput(new('x', 10_000));
                    },
                    f => f.OnMessage()
                )
                .AddWorkflow(
                    "app/flow",
                    (WorkflowContext flow, int calls) =>
                        Task.WhenAll(Enumerable.Range(0, calls).Select(_ => flow.Call("app/work")))
                );
        });
        var id = await host.Services.GetRequiredService<IWorkflows>().StartAsync("app/flow", 3);
        var items = await host
            .Services.GetRequiredService<IWorkOutputs>()
            .OfWorkflow("app/flow", id)
            .FollowAsync()
            .ToListAsync();
        Assert.Equal("succeeded", items[^1].Text);
        return items.Count(item => item.Kind == WorkOutputKind.Data);
    }
}
