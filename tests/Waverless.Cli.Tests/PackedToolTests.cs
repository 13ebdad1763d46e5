using Waverless.Cli.Hosts;

namespace Waverless.Cli;

/// <summary>Tests the tool as installed from its package.</summary>
[Collection(InstalledTools.Name)]
public sealed class PackedToolTests(PackedTool packed)
{
    [DeepRunFact]
    public async Task The_packed_tool_installs_creates_a_buildable_app_and_runs_the_notes_experiment()
    {
        await packed.RunAsync("dotnet", "tool", "install", "Waverless.Cli", "--tool-path", "bin");
        var tool = Path.Combine(packed.Folder, "bin", "waverless");
        Assert.Equal(ToolVersion.Text, (await packed.RunAsync(tool, "--version")).Trim());

        await packed.RunAsync(tool, "new", "csharp", "hello");
        await packed.RunAsync("dotnet", "publish", "hello", "-o", "out/hello");
        Assert.True(File.Exists(Path.Combine(packed.Folder, "out", "hello", "app.dll")));
        Assert.True(File.Exists(Path.Combine(packed.Folder, "out", "hello", "app.yaml")));

        var table = await packed.RunAsync(tool, "experiments", "--quick", "--only", "notes");
        Assert.Contains("notes, 1 node, low", table, StringComparison.Ordinal);
    }
}
