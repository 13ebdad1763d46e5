using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class NewCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    /// <summary>
    /// Languages whose build downloads no packages. <see cref="PackedToolTests"/> tests the others.
    /// </summary>
    public static TheoryData<string> Languages =>
        ["python", "node", "java", "c", "rust", "go", "assemblyscript", "javascript"];

    [FullRunTheory]
    [MemberData(nameof(Languages))]
    public async Task A_new_app_runs_with_the_suggested_commands(string language)
    {
        Assert.SkipWhen(
            language is "rust" or "go" or "assemblyscript" or "javascript" && !DeepRun.IsSelected,
            DeepRun.Only
        );
        await Toolchain.RequireAsync(language);

        var made = await node.Tool.RunAsync("new", language, $"my_{language}", "--json");
        var next = made.Ends(ExitCode.Ok).Json.GetProperty("next").EnumerateArray();
        var last = "";
        foreach (var command in next.Select(command => command.GetString()!))
        {
            var words = command.Split(' ');
            last =
                words[0] == "waverless"
                    ? (await node.Tool.RunAsync(words[1..])).Ends(ExitCode.Ok).Out
                    : await Toolchain.RunAsync(node.Tool.Folder, command);
        }

        Assert.Equal("hello Ada", last);
        var kept = await node.Tool.RunAsync("kv", "get", $"my_{language}", "greeting_last");
        Assert.Equal("Ada", kept.Ends(ExitCode.Ok).Out);
    }

    [Theory]
    [InlineData("c", "clang wasm-ld", "")]
    [InlineData("c", "clang-14 wasm-ld-19", "")]
    [InlineData("c", "clang", "Required programs that are not in the PATH: wasm-ld")]
    [InlineData("rust", "cargo", "")]
    [InlineData("rust", "", "Required programs that are not in the PATH: cargo")]
    [InlineData("rust", "cargo rustc", "Run: rustup target add wasm32-unknown-unknown")]
    public async Task The_new_command_names_missing_build_tools(
        string language,
        string programs,
        string note
    )
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The programs are scripts.");
        var bin = Directory.CreateTempSubdirectory("waverless-bin-").FullName;
        foreach (var name in programs.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var program = Path.Combine(bin, name);
            await File.WriteAllTextAsync(program, "#!/bin/sh\necho /missing\n");
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(program, (UnixFileMode)Convert.ToInt32("755", 8));
            }
        }

        var session = new ToolSession { Folder = bin, Path = bin };
        var made = (await session.RunAsync("new", language, "app")).Ends(ExitCode.Ok);
        Assert.Equal(note, made.Error.Trim().Split(". ")[^1]);
        Directory.Delete(bin, recursive: true);
    }

    [Fact]
    public async Task A_folder_that_is_not_empty_is_rejected_and_unchanged()
    {
        var folder = Directory.CreateDirectory(Path.Combine(node.Tool.Folder, "mine")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "notes"), "mine");
        (await node.Tool.RunAsync("new", "python", "mine")).Ends(ExitCode.Refused);
        Assert.Single(Directory.EnumerateFileSystemEntries(folder));
    }

    [Fact]
    public async Task A_reserved_app_name_is_a_usage_error() =>
        (await node.Tool.RunAsync("new", "python", "health")).Ends(ExitCode.Usage);
}
