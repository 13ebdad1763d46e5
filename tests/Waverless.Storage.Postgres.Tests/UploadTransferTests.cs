using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Storage.Postgres.Transfer;

namespace Waverless.Storage.Postgres;

public sealed class UploadTransferTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless-uploads-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [FullRunFact]
    public async Task Uploaded_apps_keep_their_versions_through_detach_and_attach()
    {
        var (first, second) = (SharedServer.NewSchema(), SharedServer.NewSchema());
        var source = AppSource.FromFolder(Path.Combine(AppContext.BaseDirectory, "fn2"));
        string[] active;
        string inactive;
        await using (var host = await StartAsync(first))
        {
            // The partition of "shop" gets a generation, which the second cluster must accept.
            await AppsOf(host).DeployAsync("shop", source, Ct);
            await AppsOf(host).RemoveAsync("shop", AppDataPolicy.Delete, Ct);
            await AppsOf(host).DeployAsync("shop", source, Ct);
            await AppsOf(host).DeployAsync("replaced", source, Ct);
            inactive = await AppsOf(host).DeployAsync("reverted", source, Ct);
            await AppsOf(host).RollBackAsync("reverted", ct: Ct);
            active = HashesOn(host);
        }

        await WaverlessPostgres.DetachAsync(first, _folder.FullName, Ct);
        await using (var host = await StartAsync(null))
        {
            Assert.Equal(active, HashesOn(host));
            Assert.Null((await host.Store("shop").SetTextAsync("tea", "3", Ct)).Reason);
        }

        await WaverlessPostgres.AttachAsync(_folder.FullName, second, Ct);
        await using var last = await StartAsync(second);
        Assert.Equal(active, HashesOn(last));
        Assert.Equal("3", await last.Store("shop").GetTextAsync("tea", Ct));
        Assert.Equal(inactive, await AppsOf(last).RollBackAsync("reverted", inactive, Ct));
    }

    private static IApps AppsOf(PostgresHost host) => host.Services.GetRequiredService<IApps>();

    private static string[] HashesOn(PostgresHost host) =>
        [.. host.Node.Catalog.Current.Apps.Values.Select(app => app.Version.Hash).Order()];

    private Task<PostgresHost> StartAsync(string? database) =>
        PostgresHost.StartAsync(w =>
            (
                database is null
                    ? w.Configure(options => options.DataFolder = _folder.FullName)
                    : w.UsePostgres(database)
            )
                .AddFunction("replaced/greet", () => "hi")
                .AddFunction("reverted/greet", () => "hi")
        );
}
