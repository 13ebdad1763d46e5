using System.Globalization;
using Waverless.Cli.Children;
using Waverless.Cli.Hosts;

namespace Waverless.Cli.Dev;

public sealed class DevClusterTests
{
    [DeepRunFact]
    [Alone]
    public async Task Dev_nodes_can_be_partitioned_and_paused_and_exit_when_the_tool_is_killed()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "This test needs /proc.");
        using var text = new LiveText();
        var port = FreePorts.Find();
        await using var tool = ToolProcess.Start(
            text.WriteLine,
            "dev",
            Repository.PathOf("samples/QuickStart/apps/fn2"),
            "--nodes",
            "2",
            "--url",
            $"http://127.0.0.1:{port}"
        );
        await text.UntilAsync("Ctrl+C");

        await OrderAsync(tool, text, "partition 2", "cut off");
        await UntilSeenAsync(port, isAlive: false);
        await OrderAsync(tool, text, "heal 2", "running");
        await UntilSeenAsync(port, isAlive: true);
        await OrderAsync(tool, text, "pause 2", "paused");
        var below = Below(tool.Id).ToList();
        Assert.True(below.Count >= 2);

        await tool.KillAsync();

        await Eventually.HoldsAsync(() => !below.Any(IsAlive));
    }

    /// <summary>Runs a command and waits until node 2 has reached a state.</summary>
    private static async Task OrderAsync(
        ToolProcess tool,
        LiveText text,
        string order,
        string state
    )
    {
        await tool.WriteLineAsync(order);
        await tool.WriteLineAsync("nodes");
        await text.UntilAsync($"2  {state}");
    }

    /// <summary>Waits until node 1 considers node 2 alive, or not alive.</summary>
    private static async Task UntilSeenAsync(int port, bool isAlive)
    {
        var node = new ToolSession { Node = new Uri($"http://127.0.0.1:{port}") };
        await Eventually.HoldsAsync(async () =>
        {
            var members = (await node.RunAsync("nodes", "--json")).Ends(ExitCode.Ok).Json;
            var alive = members
                .GetProperty("nodes")
                .EnumerateArray()
                .Count(one => one.GetProperty("state").GetString() == "alive");
            return alive == 2 == isAlive;
        });
    }

    private static IEnumerable<int> Below(int parent) =>
        from folder in Directory.EnumerateDirectories("/proc")
        where int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out _)
        let id = int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture)
        where FactsOf(id) is [_, var of, ..] && of == $"{parent}"
        select id;

    /// <summary>Returns whether a process is running. Zombies count as ended.</summary>
    private static bool IsAlive(int process) => FactsOf(process) is [not "Z", ..];

    private static string[] FactsOf(int process)
    {
        try
        {
            var line = File.ReadAllText($"/proc/{process}/stat");
            return line[(line.LastIndexOf(')') + 2)..].Split(' ');
        }
        catch (IOException)
        {
            return [];
        }
    }
}
