using System.Text.Json;
using Waverless.Apps;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;
using Waverless.Maintenance;

namespace Waverless.Cli.Events;

/// <summary>Starts and follows the runs of one function, and saves their data.</summary>
internal sealed class RunClient(CommandRun command, string function)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly string _address = FunctionAddress.TryParse(function, out var address)
        ? $"{Uri.EscapeDataString(address.App)}/{Uri.EscapeDataString(address.Function)}"
        : throw ToolException.Usage(
            $"'{function}' is not the address of a function; expected app/function."
        );

    public string ListPath => $"runs/{_address}";

    // A URL would resolve these names to the path of another operation.
    public string PathOf(string name) =>
        name is "" or "." or ".."
            ? throw ToolException.Usage($"'{name}' is not the name of a run.")
            : $"{ListPath}/{Uri.EscapeDataString(name)}";

    public Task<NodeResponse<SplitRunInfo>> GetAsync(string name, CancellationToken ct) =>
        command.Node.GetAsync<SplitRunInfo>(PathOf(name), QueryText.None, ct);

    /// <summary>Uploads an input, and returns the name and the start time of its run.</summary>
    public async Task<(string Name, DateTimeOffset StartedAt)> StartAsync(
        HttpContent input,
        string query,
        Func<string> describe,
        CancellationToken ct
    )
    {
        // The route for calls would also run a function that does not split.
        await command.Node.GetAsync(ListPath, QueryText.Of(("limit", 1)), ct);
        var uploading = command.Node.PostAsync<InvokeResult>(
            $"functions/{_address}/invoke",
            QueryText.Of(("query", query)),
            input,
            ct
        );
        await command.ShowAsync(uploading, describe);
        var response = (await uploading).Value;
        if (response is not { Outcome: "completed", Body: { } body })
        {
            throw Failed($"The input was refused: {response.Error}");
        }

        var run = JsonElement.Parse(body);
        return (
            run.GetProperty("name").GetString()!,
            run.GetProperty("startedAt").GetDateTimeOffset()
        );
    }

    /// <summary>Prints the progress and the failing parts of a run, and returns when it has ended.</summary>
    public async Task<NodeResponse<SplitRunInfo>> FollowAsync(
        string name,
        DateTimeOffset? startedAt,
        CancellationToken ct
    )
    {
        var time = command.Terminal.Time;
        string[] failures = [];
        var progress = "";
        var shownAt = DateTimeOffset.MinValue;
        while (true)
        {
            var response = await GetAsync(name, ct);
            var run = response.Value;
            startedAt ??= run.StartedAt;
            DemandSame(run, startedAt.Value);
            foreach (var failure in RunText.FailuresOf(run).Except(failures))
            {
                command.Output.Note($"warning: {failure}");
            }

            failures = RunText.FailuresOf(run);
            var isDue = run.EndedAt is not null || time.GetUtcNow() - shownAt >= ProgressInterval;
            if (isDue && RunText.ProgressOf(run) != progress)
            {
                progress = RunText.ProgressOf(run);
                shownAt = time.GetUtcNow();
                command.Output.Note(progress);
            }

            if (run.EndedAt is not null)
            {
                return response;
            }

            await Task.Delay(PollInterval, time, ct);
        }
    }

    /// <summary>Writes the result or a part of a run to a file, or for "-" to standard output.</summary>
    /// <param name="name">Name of the run.</param>
    /// <param name="data">Path of the data below the run.</param>
    /// <param name="file">The file, which is replaced only when the data is complete.</param>
    /// <param name="startedAt">Identifies the run. Null for the latest run with the name.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async Task SaveAsync(
        string name,
        string data,
        string file,
        DateTimeOffset? startedAt,
        CancellationToken ct
    )
    {
        using var response = await command.Node.SendAsync(
            HttpMethod.Get,
            $"{NodeClient.Api}{PathOf(name)}/{data}",
            QueryText.None,
            null,
            ct
        );
        if (startedAt is { } expected)
        {
            DemandSame((await GetAsync(name, ct)).Value, expected);
        }

        if (file is "-")
        {
            await command.Output.CopyAsync(response.Content, ct);
            return;
        }

        var path = command.Terminal.PathOf(file);
        var partial = path + ".partial";
        try
        {
            await using (var output = PrivateFiles.Replace(partial))
            {
                await using var input = await response.Content.ReadAsStreamAsync(ct);
                var copying = input.CopyToAsync(output, ct);
                await command.ShowAsync(copying, () => $"Received {Units.Bytes(output.Position)}");
            }

            File.Move(partial, path, overwrite: true);
        }
        finally
        {
            File.Delete(partial);
        }

        command.Output.Note($"{path}: {Units.Bytes(new FileInfo(path).Length)}");
    }

    public static ToolException Failed(string message) =>
        new(ExitCode.Failed, "run_failed", message);

    private static void DemandSame(SplitRunInfo run, DateTimeOffset startedAt)
    {
        if (run.StartedAt.ToUnixTimeMilliseconds() != startedAt.ToUnixTimeMilliseconds())
        {
            throw Failed($"A later run has taken the name '{run.Name}'. Use another name.");
        }
    }
}
