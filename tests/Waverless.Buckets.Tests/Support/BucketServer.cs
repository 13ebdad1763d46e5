using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.Buckets.Support;

/// <summary>A server on loopback with one bucket. It starts when a test first needs it.</summary>
public abstract class BucketServer : IAsyncDisposable
{
    public const string BucketName = "tests";

    private readonly ConcurrentQueue<string?> _output = new();
    private readonly Lazy<Task> _started;
    private DirectoryInfo? _folder;
    private Process? _process;

    protected BucketServer() => _started = new(() => Task.Run(LaunchAsync));

    /// <summary>Text that must appear in no error.</summary>
    public abstract string Secret { get; }

    public static string NewPrefix() => $"{Guid.NewGuid():N}";

    public Task StartAsync() => _started.Value;

    /// <summary>Returns a bucket as runs see it. The server need not run.</summary>
    public IObjectStore Open(ClientSetup setup) =>
        new ServiceCollection()
            .AddWaverless(waverless => Add(waverless, "input", setup))
            .BuildServiceProvider()
            .GetRequiredKeyedService<IObjectStore>("input");

    public abstract void Add(IWaverlessBuilder waverless, string name, ClientSetup setup);

    public abstract void Use(IWaverlessBuilder waverless, ClientSetup setup);

    /// <summary>Stores an object as another program does.</summary>
    public abstract Task PutAsync(string key, byte[] bytes, string type, string? encoding = null);

    /// <summary>Stores the empty object by which the service's tools show a folder.</summary>
    public abstract Task CreateFolderAsync(string key);

    public virtual async ValueTask DisposeAsync()
    {
        using (_process)
        {
            _process?.Kill(entireProcessTree: true);
            await (_process?.WaitForExitAsync() ?? Task.CompletedTask);
        }

        _folder?.Delete(recursive: true);
    }

    /// <summary>Returns the server's command. Skips the test if the server is not installed.</summary>
    protected abstract ProcessStartInfo Prepare(string folder);

    /// <summary>Creates the bucket if it is missing. Throws while the server is starting.</summary>
    protected abstract Task CreateBucketAsync();

    private async Task LaunchAsync()
    {
        _folder = Directory.CreateTempSubdirectory("bucket");
        var start = Prepare(_folder.FullName);
        start.WorkingDirectory = _folder.FullName;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        Exception? failure = null;
        await Eventually.HoldsAsync(
            async () =>
            {
                Assert.False(_process.HasExited, Describe());
                failure = await Record.ExceptionAsync(CreateBucketAsync);
                return failure is null;
            },
            Describe
        );

        string Describe() => $"{failure?.Message}\n{string.Join('\n', _output.TakeLast(20))}";
    }
}

/// <summary>How a test connects to a <see cref="BucketServer"/>.</summary>
public sealed record ClientSetup
{
    public string Bucket { get; init; } = BucketServer.BucketName;

    public string Prefix { get; init; } = BucketServer.NewPrefix();

    public int Retries { get; init; } = 2;

    public bool HasWrongSecret { get; init; }

    /// <summary>Sits between the client and the server. Null for the client's own transport.</summary>
    public Proxy? Proxy { get; init; }
}
