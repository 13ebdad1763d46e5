using System.Net;
using Waverless.Crash.Node;
using Waverless.SampleProcesses;

namespace Waverless.Crash;

/// <summary>Kills a node at each step of an app's removal, which every restart continues.</summary>
public sealed class RemovalCrashTests : IDisposable
{
    public const string Places = "Removal";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [DeepRunFact]
    public async Task Crashes_during_a_removal_leave_no_data_of_the_app_and_all_data_of_others()
    {
        var places = await CrashNodeProcess.FailpointsAsync(Places);
        await using (var first = await StartAsync(places[0]))
        {
            await Ledger.DeployAsync(first.Http);
            for (var id = 0; id < 300; id++)
            {
                Assert.True(await Calls.PostAsync(first.Http, "/ledger/note", $"{id}"));
            }

            Assert.Contains("note_299", await first.Http.GetStringAsync("/keys?name=ledger"));
            Assert.True(await Calls.PostAsync(first.Http, "/guard/add", ""));
            Assert.False(await Calls.PostAsync(first.Http, "/remove?name=ledger", ""));
            Assert.Equal(CrashNodeProcess.KilledExitCode, await first.Child.WaitForExitAsync());
        }

        foreach (var place in places[1..])
        {
            await CrashNodeProcess.CrashAsync(_folder.Path, place);
        }

        await using var node = await StartAsync(null);
        using var gone = await node.Http.PostAsync("/ledger/note", null);
        Assert.Equal(HttpStatusCode.NotFound, gone.StatusCode);
        await Ledger.DeployAsync(node.Http);
        Assert.Empty(await node.Http.GetStringAsync("/keys?name=ledger"));
        Assert.Equal("1", await node.Http.GetStringAsync("/guard/audit"));
        Assert.Contains("IsSound = True", await node.Http.GetStringAsync("/integrity"));
    }

    private async Task<CrashNodeProcess> StartAsync(string? failpoint) =>
        (await CrashNodeProcess.StartAsync(_folder.Path, failpoint, "Process"))!;
}
