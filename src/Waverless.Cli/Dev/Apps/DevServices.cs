using Waverless.Apps;
using Waverless.Cli.Apps;
using Waverless.Cli.Dev.Logs;
using Waverless.Cli.Nodes;

namespace Waverless.Cli.Dev.Apps;

/// <summary>Services that the apps under development share. Thread-safe.</summary>
/// <param name="node">Returns a client for a node that accepts uploads.</param>
/// <param name="builds">Folder for build results outside the app folders.</param>
/// <param name="log">Receives the results of builds and deployments.</param>
/// <param name="hold">Holds back an app's log entries until the returned object is disposed.</param>
/// <param name="time">The clock.</param>
internal sealed class DevServices(
    Func<NodeClient> node,
    string builds,
    ILogSink log,
    Func<string, IDisposable> hold,
    TimeProvider time
) : IDisposable
{
    /// <summary>
    /// Limits parallel uploads to three. A node accepts four at a time, which leaves room for one
    /// upload from another client.
    /// </summary>
    private readonly SemaphoreSlim _upload = new(3);

    /// <summary>
    /// Limits parallel builds to two, because one compiler already uses all processors.
    /// </summary>
    private readonly SemaphoreSlim _build = new(2);

    public string Builds => builds;

    public ILogSink Log => log;

    public Func<string, IDisposable> Hold => hold;

    public TimeProvider Time => time;

    /// <summary>Uploads a package to a node.</summary>
    /// <exception cref="ToolException">
    /// The node rejected the app. Its previous version keeps running.
    /// </exception>
    public async Task DeployAsync(AppPackage package, CancellationToken ct)
    {
        await _upload.WaitAsync(ct);
        try
        {
            var progress = new CompileProgress(
                line => log.Add(new(time.GetUtcNow(), LogKind.Information, "node", line)),
                time
            );
            await DeployCommand.SendAsync(node(), [package], progress, ct);
        }
        finally
        {
            _upload.Release();
        }
    }

    /// <summary>Runs a build. Waits first if two builds are already running.</summary>
    public async Task<string?> BuildAsync(Func<Task<string?>> build, CancellationToken ct)
    {
        await _build.WaitAsync(ct);
        try
        {
            return await build();
        }
        finally
        {
            _build.Release();
        }
    }

    public void Dispose()
    {
        _upload.Dispose();
        _build.Dispose();
    }
}
