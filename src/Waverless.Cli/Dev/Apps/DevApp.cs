using Waverless.Apps;
using Waverless.Cli.Apps;
using Waverless.Cli.Dev.Logs;
using Waverless.Hosting.Packages;

namespace Waverless.Cli.Dev.Apps;

/// <summary>
/// Builds and deploys an app under development. If a version is invalid, the error is logged and
/// the previous version keeps running. The node switches between versions without dropping calls.
/// Only one reload runs at a time.
/// </summary>
/// <param name="app">Folder of the app.</param>
/// <param name="parts">Services that the apps share.</param>
internal sealed class DevApp(AppFolder app, DevServices parts)
{
    private readonly Lock _gate = new();
    private (string Stamp, bool IsGood)? _built;
    private Task _run = Task.CompletedTask;
    private bool _isRunning;
    private bool _isRequested;
    private bool _isRemoved;

    /// <summary>The deployed package. Null if none is deployed yet.</summary>
    public AppPackage? Served { get; private set; }

    /// <summary>
    /// Builds and deploys the app's current files. If a reload is already running, a second reload
    /// starts when the first has finished.
    /// </summary>
    /// <returns>A task that completes when all requested reloads have finished.</returns>
    public Task ReloadAsync(CancellationToken ct)
    {
        lock (_gate)
        {
            _isRequested = true;
            if (!_isRunning)
            {
                _isRunning = true;
                _run = Task.Run(() => RunAsync(ct), CancellationToken.None);
            }

            return _run;
        }
    }

    private async Task RunAsync(CancellationToken ct)
    {
        while (TryTakeRequest(ct))
        {
            var began = parts.Time.GetTimestamp();
            using var held = parts.Hold(app.Name);
            try
            {
                await ReloadOnceAsync(began, ct);
            }
            catch (AppRejectedException rejected)
            {
                Fail(string.Join('\n', rejected.Reasons));
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                // The tool is stopping, so the cancelled reload is not an error.
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                Fail(e.Message);
            }
        }
    }

    private bool TryTakeRequest(CancellationToken ct)
    {
        lock (_gate)
        {
            _isRunning = _isRequested && !ct.IsCancellationRequested;
            _isRequested = false;
            return _isRunning;
        }
    }

    /// <summary>Builds the app if necessary, checks it, and deploys it if it has changed.</summary>
    private async Task ReloadOnceAsync(long began, CancellationToken ct)
    {
        if (!AppFolders.IsApp(app.Path))
        {
            if (Served is not null && !_isRemoved)
            {
                WriteLog(
                    LogKind.Warning,
                    "no longer has an app.yaml; the app keeps running until the tool stops"
                );
            }

            _isRemoved = true;
            return;
        }

        _isRemoved = false;
        var build = AppBuild.Of(app, parts.Builds);
        if (build is not null && !await TryBuildAsync(build, ct))
        {
            return;
        }

        if (build is null && LocalScript.EntryIn(app.Path) is not null)
        {
            throw new AppRejectedException(
                app.Name,
                AppRejectionCode.RuntimeMissing,
                [LocalScript.NotInDev]
            );
        }

        var package = AppPackageReader.FromFolder(
            build?.Output ?? app.Path,
            app.Name,
            PackageZip.Limits
        );
        if (Served?.ContentHash == package.ContentHash)
        {
            return;
        }

        await parts.DeployAsync(package, ct);
        var verb = Served is null ? "deployed" : "reloaded";
        Served = package;
        WriteLog(LogKind.Information, verb, parts.Time.GetElapsedTime(began).TotalMilliseconds);
    }

    /// <summary>
    /// Builds the app if its sources have changed since the last build. Returns whether the build
    /// succeeded.
    /// </summary>
    private async Task<bool> TryBuildAsync(AppBuild build, CancellationToken ct)
    {
        var stamp = SourceStamp.Of(app);
        if (_built is { } before ? before.Stamp == stamp : !build.IsMissing)
        {
            _built = (stamp, _built?.IsGood ?? true);
            return _built.Value.IsGood;
        }

        var failure = await parts.BuildAsync(
            () =>
            {
                WriteLog(LogKind.Information, $"building: {string.Join(' ', build.CommandLine)}");
                return build.RunAsync(app, ct);
            },
            ct
        );
        _built = (stamp, failure is null);
        if (failure is not null)
        {
            Fail(failure);
        }

        return failure is null;
    }

    private void Fail(string reason) =>
        WriteLog(
            LogKind.Failure,
            Served is null ? reason : reason + "\nThe previous version keeps running."
        );

    private void WriteLog(LogKind kind, string text, double? ms = null) =>
        parts.Log.Add(new LogEntry(parts.Time.GetUtcNow(), kind, app.Name, text, ms));
}
