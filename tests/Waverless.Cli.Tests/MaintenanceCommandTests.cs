using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class MaintenanceCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task A_backup_is_made_and_restored()
    {
        var made = (await node.Tool.RunAsync("backup", "monday", "--json")).Ends(ExitCode.Ok).Json;
        var folder = made.GetProperty("folder").GetString()!;

        var restored = await node.Tool.RunAsync("restore", folder, "restored", "--json");
        Assert.Equal(
            made.GetProperty("files").GetInt32(),
            restored.Ends(ExitCode.Ok).Json.GetProperty("files").GetInt32()
        );
        Assert.True(Directory.Exists(Path.Combine(node.Tool.Folder, "restored", "store")));
    }

    [Fact]
    public async Task Restoring_a_missing_backup_fails_and_names_the_folder()
    {
        var response = (await node.Tool.RunAsync("restore", "nothing", "other")).Ends(
            ExitCode.Failed
        );
        Assert.Contains("nothing", response.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_reports_a_healthy_store_as_sound() =>
        Assert.StartsWith(
            "sound",
            (await node.Tool.RunAsync("check")).Ends(ExitCode.Ok).Out,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Size_prints_the_change_log_of_each_partition()
    {
        (await node.Tool.RunAsync("kv", "set", "shop", "note_size", "1")).Ends(ExitCode.Ok);
        var response = (await node.Tool.RunAsync("size")).Ends(ExitCode.Ok);
        Assert.Matches(@"(?is)change log.*shop +0 .*B +[1-9]", response.Out);
    }

    [Fact]
    public async Task Audit_prints_the_caller_of_a_change()
    {
        (await node.Tool.RunAsync("kv", "set", "shop", "note_audit", "1")).Ends(ExitCode.Ok);
        var response = (await node.Tool.RunAsync("audit")).Ends(ExitCode.Ok);
        Assert.Contains("loopback", response.Out, StringComparison.Ordinal);
    }
}
