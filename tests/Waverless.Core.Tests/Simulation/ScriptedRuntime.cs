using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Simulation;

/// <summary>Runs the delegates of <see cref="TestApp"/> without a limit.</summary>
internal sealed class ScriptedRuntime : IFunctionRuntime
{
    private readonly Dictionary<string, TestApp> _apps = new(StringComparer.Ordinal);

    public string Name => "scripted";

    public AppTraits Traits { get; set; } =
        new(InstanceKind.Managed, RunsSynchronously: false, CommitMode.Atomic)
        {
            SupportedSettings = RuntimeSettings.All,
        };

    /// <summary>Called when the number of warm instances of an app changes.</summary>
    public Action<string, int>? Warmed { get; set; }

    /// <summary>Replaces a loaded app, given its name.</summary>
    public Func<string, ILoadedApp, ILoadedApp>? Wrap { get; set; }

    /// <summary>Runs during each load.</summary>
    public Func<Task>? Compile { get; set; }

    /// <summary>Called for each invocation.</summary>
    public Action<Invocation>? Began { get; set; }

    /// <summary>
    /// Called for invocations in versions that were already drained, which must not happen.
    /// </summary>
    public Action<Invocation>? BeganTooLate { get; set; }

    /// <summary>Creates a deployable version from the current state of an app.</summary>
    public AppVersion Version(TestApp app)
    {
        _apps[app.Name] = app;
        var package = AppPackage.Create(app.Manifest);
        return new AppVersion(app.Code is { } code ? package.WithCode(code) : package, null);
    }

    public bool Recognizes(AppPackage package) => _apps.ContainsKey(package.Manifest.Name);

    public async ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        await (Compile?.Invoke() ?? Task.CompletedTask);
        var scripts = version.Package.Manifest.Functions.Select(function =>
            _apps[version.App].Scripts[function.Name]
        );
        var app = new ScriptedApp(this, version.App, [.. scripts]);
        return Wrap?.Invoke(version.App, app) ?? app;
    }

    private sealed class ScriptedApp(ScriptedRuntime runtime, string app, Script[] scripts)
        : ILoadedApp
    {
        private bool _isGone;

        public AppTraits Traits => runtime.Traits;

        public ValueTask WarmAsync(int instances, CancellationToken ct) => Tell(instances);

        public ValueTask TrimAsync(int instances, CancellationToken ct) => Tell(instances);

        public async ValueTask<InvocationResult> InvokeAsync(
            Invocation call,
            IInvocationHost host,
            CancellationToken ct
        )
        {
            host.InstanceReady();
            runtime.Began?.Invoke(call);
            if (_isGone)
            {
                runtime.BeganTooLate?.Invoke(call);
            }

            try
            {
                return await scripts[call.FunctionIndex](new ScriptCall(call, host, ct));
            }
            catch (Exception failure) when (Throttle.Of(failure, TimeProvider.System) is { } later)
            {
                return later.ToResult();
            }
            catch (InvocationRefusedException refused)
            {
                return InvocationResult.Fail(refused.Status, refused.Message);
            }
            catch (Exception failure)
            {
                return InvocationResult.Fail(InvocationStatus.Failed, failure.Message);
            }
        }

        private ValueTask Tell(int instances)
        {
            runtime.Warmed?.Invoke(app, instances);
            return default;
        }

        public ValueTask DrainAsync(CancellationToken ct) => default;

        public ValueTask DisposeAsync()
        {
            _isGone = true;
            return default;
        }
    }
}
