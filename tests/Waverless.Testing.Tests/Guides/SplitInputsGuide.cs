using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Splitting;

namespace Waverless.Testing.Guides;

/// <summary>Runs the code of the section on inputs in docs/guides/map-reduce.md.</summary>
public sealed class SplitInputsGuide
{
    [Fact]
    public async Task A_map_gets_the_source_of_its_part_and_the_parameters_of_its_run()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var host = await WaverlessTestHost.StartAsync(
            waverless => waverless.AddLogSearchFunctions(),
            ct
        );
        var runs = host.Services.GetRequiredService<ISplitRuns>();
        var store = host.Services.GetRequiredKeyedService<IKvStore>("logs");
        await store.SetTextAsync("log_1", "an error\r\nfine\r\n", ct);
        using var file = new MemoryStream("fine\nlast error"u8.ToArray());

        SplitInput[] inputs = [SplitInput.FromPrefix("log_"), SplitInput.FromStream(file, "today")];
        await runs.StartAsync(
            "logs/find",
            inputs,
            "errors",
            new Dictionary<string, string> { ["word"] = "error" },
            ct
        );

        await runs.WaitAsync("logs/find", "errors", ct);
        using var result = new StreamReader(await runs.OpenResultAsync("logs/find", "errors", ct));
        Assert.Equal("log_1\tan error\ntoday\tlast error\n", await result.ReadToEndAsync(ct));
    }
}

[Functions("logs")]
public static class LogSearchFunctions
{
    [Split]
    public static string Find(string part, string source, string word) =>
        string.Concat(
            from line in part.Split('\n')
            where line.Contains(word)
            select $"{source}\t{line}\n"
        );
}
