using System.IO.Compression;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Maintenance;

namespace Waverless.Hosting.Workflows;

/// <summary>
/// Workflows in each kind of wait continue from a backup, and from the data folder of an earlier version.
/// </summary>
public sealed class StoredWorkflowTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    // Never replace a sample. If the stored records change, add one.
    [Theory]
    [InlineData("workflows-1.zip")]
    public async Task Workflows_of_an_earlier_version_continue(string sample)
    {
        var zip = Path.Combine(
            AppContext.BaseDirectory,
            "Features",
            "Workflows",
            "Samples",
            sample
        );
        await ZipFile.ExtractToDirectoryAsync(zip, _folder["data"], Ct);

        await WaitingWorkflows.ContinueAsync(In("data"));
    }

    [Fact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Workflows_continue_from_a_backup()
    {
        await WaitingWorkflows.WriteAsync(
            In("data"),
            async services =>
                await services
                    .GetRequiredService<IStoreMaintenance>()
                    .BackupAsync(_folder["backup"], Ct)
        );

        // Set this variable to a path to create the sample file for a new format.
        if (Environment.GetEnvironmentVariable("WAVERLESS_WRITE_SAMPLE") is { Length: > 0 } zip)
        {
            await WriteSampleAsync(zip);
        }

        await WaverlessBackup.RestoreAsync(_folder["backup"], _folder["restored"], ct: Ct);
        await WaitingWorkflows.ContinueAsync(In("restored"));
    }

    private async Task WriteSampleAsync(string zip)
    {
        // These files describe the machine and the process, and are not needed to open the store.
        var store = new DirectoryInfo(Path.Combine(_folder["data"], "store"));
        foreach (var file in new[] { "LOG*", "OPTIONS*", "OWNER" }.SelectMany(store.GetFiles))
        {
            file.Delete();
        }

        await ZipFile.CreateFromDirectoryAsync(_folder["data"], zip, Ct);
    }

    private Action<IWaverlessBuilder> In(string folder) =>
        waverless => waverless.Configure(options => options.DataFolder = _folder[folder]);
}
