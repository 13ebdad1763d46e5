using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Files;

/// <summary>The guest in <c>tests/guests/files</c>, with a folder for the files of its package.</summary>
internal sealed class FileGuest : IDisposable
{
    // Each test would otherwise compile the guest again.
    private static readonly string Cache = Path.Combine(
        AppContext.BaseDirectory,
        "file-guest-cache"
    );

    internal static string Module { get; } =
        Path.Combine(AppContext.BaseDirectory, "guests", "files", "app.wasm");

    internal string Folder { get; } = Directory.CreateTempSubdirectory("waverless-files-").FullName;

    internal static async Task<string[]> RunAsync(WasmApp app, IEnumerable<string> commands)
    {
        var result = await app.InvokeAsync("run", Payload.FromText(string.Join('\n', commands)));
        Assert.True(result.IsCompleted, result.Error);
        return result.Text.TrimEnd().Split('\n');
    }

    /// <summary>Runs steps such as <c>mkdir a = -69; mkdir /tmp/a</c>. The default result is 0.</summary>
    internal static async Task CheckAsync(WasmApp app, params string[] lines)
    {
        var steps = lines
            .SelectMany(line => line.Split("; "))
            .Select(step => $"{step} = 0".Split(" = "))
            .ToList();
        var results = await RunAsync(app, steps.Select(step => step[0]));
        Assert.Equal(
            steps.Select(step => (step[0], step[1])),
            steps.Select(step => step[0]).Zip(results)
        );
    }

    internal void Add(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    internal async Task<WasmApp> LoadAsync(
        WasiSettings? settings = null,
        long nodeBytes = 1 << 30,
        string? path = null
    ) =>
        await WasmApp.LoadAsync(
            await File.ReadAllBytesAsync(path ?? Module),
            [WasmApp.Function("run") with { Wasi = settings }],
            Folder,
            new WasmOptions { TempBytesMax = nodeBytes, CacheFolder = Cache }
        );

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
