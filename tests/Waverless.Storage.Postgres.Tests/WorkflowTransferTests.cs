using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Storage.Postgres.Transfer;

namespace Waverless.Storage.Postgres;

/// <summary>Workflows in each kind of wait continue after their data was copied to another store.</summary>
public sealed class WorkflowTransferTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless-flows-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Data => Path.Combine(_folder.FullName, "data");

    public void Dispose() => _folder.Delete(recursive: true);

    [FullRunFact]
    public async Task Workflows_continue_after_attach()
    {
        var database = SharedServer.NewSchema();
        await WaitingWorkflows.WriteAsync(InFolder);

        await WaverlessPostgres.AttachAsync(Data, database, Ct);

        await WaitingWorkflows.ContinueAsync(waverless => waverless.UsePostgres(database));
    }

    [FullRunFact]
    public async Task Workflows_continue_after_detach()
    {
        var database = SharedServer.NewSchema();
        await WaitingWorkflows.WriteAsync(waverless => waverless.UsePostgres(database));

        await WaverlessPostgres.DetachAsync(database, Data, Ct);

        await WaitingWorkflows.ContinueAsync(InFolder);
    }

    private void InFolder(IWaverlessBuilder waverless) =>
        waverless.Configure(options => options.DataFolder = Data);
}
