using System.ComponentModel;
using System.Diagnostics;

namespace Waverless.Testing.Guests;

/// <summary>Runs a JavaScript component that is built from sdk/wit, through the component API.</summary>
public sealed class WitPackageTests : GuestContract
{
    private const string Tool = "componentize-qjs";

    private static Task<byte[]>? _component;

    [DeepRunFact]
    public Task A_job_appends_output() => AssertJobOutputAsync();

    protected override async Task<GuestNode> StartAsync(string settings = "")
    {
        Assert.SkipUnless(DeepRun.IsSelected, DeepRun.Only);
        return await GuestNode.StartAsync(await (_component ??= BuildAsync()), _ => settings);
    }

    private static async Task<byte[]> BuildAsync()
    {
        var folder = Path.Combine(GuestNode.Folder, "platform_component");
        try
        {
            using var tool = Process.Start(
                new ProcessStartInfo(
                    Tool,
                    "--sync --wit waverless.wit --world app --js app.js -o script.wasm"
                )
                {
                    WorkingDirectory = folder,
                    RedirectStandardError = true,
                }
            )!;
            var errors = await tool.StandardError.ReadToEndAsync();
            await tool.WaitForExitAsync();
            Assert.True(tool.ExitCode == 0, errors);
        }
        catch (Win32Exception)
        {
            Assert.Skip($"{Tool} is not on the PATH.");
        }

        return await File.ReadAllBytesAsync(Path.Combine(folder, "script.wasm"));
    }
}
