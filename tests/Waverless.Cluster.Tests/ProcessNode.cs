using System.Text.Json;
using Waverless.SampleProcesses;

namespace Waverless.ClusterProcesses;

/// <summary>A node in a separate process, with an HTTP client for it.</summary>
internal sealed class ProcessNode(NodePlace place, IReadOnlyList<string> options) : IAsyncDisposable
{
    private const string Api = "/_waverless/api/v1/cluster/";
    private ChildProcess? _process;

    public int Id => place.Id;

    public HttpClient Http { get; } =
        new()
        {
            BaseAddress = new Uri($"http://{place.Host}:{place.Port + 1}"),
            DefaultRequestHeaders = { { "X-Api-Key", ProcessCluster.ApiKey } },
            // Longer than any valid response takes. A request with this timeout counts as lost.
            Timeout = TimeSpan.FromMinutes(2),
        };

    /// <summary>
    /// Whether connections may fail: from before the process is killed until it is ready again.
    /// </summary>
    public bool MayBeAway { get; private set; } = true;

    public string Output => _process?.Output ?? "";

    /// <summary>Creates a node with additional options before its own.</summary>
    public ProcessNode With(params string[] more) => new(place, [.. options, .. more]);

    /// <summary>Starts the process on its existing data.</summary>
    /// <param name="failpoint">Place at which the process is killed. Null for none.</param>
    public async Task StartAsync(string? failpoint = null)
    {
        await BeginAsync(failpoint);
        await _process!.WaitForLineAsync("listens on");
        MayBeAway = failpoint is not null;
    }

    /// <summary>
    /// Starts the process and waits until it exits by itself. Returns its exit code.
    /// </summary>
    /// <param name="failpoint">Place at which the process is killed. Null for none.</param>
    public async Task<int> RunAsync(string? failpoint = null)
    {
        await BeginAsync(failpoint);
        return await EndedAsync();
    }

    /// <summary>Waits until the process exits by itself. Returns its exit code.</summary>
    public Task<int> EndedAsync() => _process!.WaitForExitAsync();

    public bool HasEnded => _process!.HasExited;

    public async Task KillAsync()
    {
        MayBeAway = true;
        await _process!.KillAsync();
        await ForgetAsync();
    }

    public Task FreezeAsync() => _process!.FreezeAsync();

    public Task ThawAsync() => _process!.ThawAsync();

    /// <summary>Returns the state that this node assigns to another one.</summary>
    public async Task<string> StateOfAsync(ProcessNode other)
    {
        return (await GetAsync("members"))
            .GetProperty("members")
            .EnumerateArray()
            .Single(member => member.GetProperty("node").GetInt32() == other.Id)
            .GetProperty("state")
            .GetString()!;
    }

    /// <summary>Sends a GET request to the cluster API.</summary>
    public async Task<JsonElement> GetAsync(string what)
    {
        using var response = await Http.GetAsync(Api + what);
        return await ReadAsync(response);
    }

    /// <summary>Sends a POST request to the cluster API.</summary>
    public async Task<JsonElement> PostAsync(string what)
    {
        using var response = await Http.PostAsync(Api + what, null);
        return await ReadAsync(response);
    }

    /// <summary>Kills the process if it is running, and releases it.</summary>
    private async Task ForgetAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            await process.DisposeAsync();
        }
    }

    private async Task BeginAsync(string? failpoint)
    {
        await ForgetAsync();
        const string Program = "Waverless.ClusterNode";
        if (place.Namespace is { } name)
        {
            _process = ChildProcess.StartAt(
                "ip",
                ["netns", "exec", name, SamplePrograms.PathOf(Program), .. options]
            );
            return;
        }

        var environment = new Dictionary<string, string>();
        if (failpoint is not null)
        {
            environment["WAVERLESS_FAILPOINT"] = failpoint;
        }

        _process = ChildProcess.Start(Program, options, environment);
    }

    private static async Task<JsonElement> ReadAsync(HttpResponseMessage response)
    {
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        using var json = JsonDocument.Parse(text);
        return json.RootElement.Clone();
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await ForgetAsync();
    }
}
