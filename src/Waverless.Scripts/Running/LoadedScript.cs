using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Middleware;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Operations;
using Waverless.Wasm.Settings;

namespace Waverless.Scripts.Running;

/// <summary>A version of a script, which is prepared whenever a call needs it. Thread-safe.</summary>
internal sealed class LoadedScript(ScriptRuntime runtime, LanguageEngine engine, AppPackage package)
    : IMiddlewareApp
{
    /// <summary>Storage quota of an app for which neither the manifest nor the host sets one.</summary>
    public const long StoredBytesDefault = 256 << 20;

    /// <summary>Time after a failed preparation during which calls fail without another attempt.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>Maximum time for which a call waits for the engine and the preparation.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    private static readonly WorkKind Preparation = new(
        "script_preparation",
        "Preparing the script of app",
        "Its calls get status 503, and its events wait."
    );

    private static readonly AppTraits CommonTraits = new(
        InstanceKind.Owned,
        RunsSynchronously: false,
        CommitMode.Atomic
    )
    {
        // Not IsContained, because a grant can have any effect.
        IsSandboxed = true,
        EnforcesDeadlines = true,
        ReadsRequests = true,
        ReadsUser = true,
        ReturnsJson = true,
        DefaultQuota = new() { Bytes = StoredBytesDefault },
        SupportedSettings = RuntimeSettings.All,
    };

    private readonly InFlight _inFlight = new();
    private Binding? _binding;
    private Failure? _failure;

    public AppTraits Traits { get; private set; } =
        CommonTraits.WithSettings(package.Manifest) with
        {
            Script = new ScriptTypes(package),
        };

    /// <summary>Whether the version is only checked or tried.</summary>
    public bool IsDraft { get; set; }

    public ScriptRuntime Runtime => runtime;

    public string Language => engine.Language.Name;

    public ScriptEnvironment Environment =>
        field ??= new(App, runtime.Services, runtime.Time, Traits.Secrets);

    private string App => package.Manifest.Name;

    public async ValueTask StartAsync(CancellationToken ct)
    {
        if (_binding is not null)
        {
            return;
        }

        try
        {
            var source = ReadSource();
            source.Check(runtime.Options, runtime.Languages);
            var cached = Bind(
                await runtime.Cache.AcquireAsync(source, isForCall: false, ct)
            ).Cached;
            Traits = Traits with { Warnings = [.. cached.Script!.Warnings.Select(Describe)] };
            cached.Release();
        }
        catch (ScriptRejectedException rejected)
        {
            throw new AppRejectedException(
                App,
                rejected.Code,
                rejected.Diagnostics.Select(Describe),
                rejected
            );
        }
    }

    public async ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        if (!_inFlight.TryEnter())
        {
            return InvocationResult.Fail(
                InvocationStatus.Unavailable,
                $"'{call.Address}' is being replaced or unloaded."
            );
        }

        Binding? binding = null;
        try
        {
            // A call that was admitted can finish, also if it runs again after a conflict.
            if (
                runtime.Quotas is { } quotas
                && host is not InvocationHost { IsRerun: true }
                && await quotas.CheckAsync(call, ct) is { } refusal
            )
            {
                return refusal;
            }

            binding =
                _binding is { } known && known.Cached.TryAcquire()
                    ? known
                    : await PrepareAsync(call, ct);
            binding.Cached.UsedAt = runtime.Time.GetTimestamp();
            host.InstanceReady();
            var run = new ScriptRun(
                this,
                binding.Cached.Script!,
                binding.Exports[call.FunctionIndex],
                call,
                host,
                ct
            );

            // Middleware starts only now, because the preparation moves the deadline. A combiner runs
            // after the middleware of its run has ended.
            return await (
                host is InvocationHost { Middleware: { } middleware } own && own.Run.Call == call
                    ? middleware.SurroundAsync(run.RunAsync)
                    : run.RunAsync()
            );
        }
        catch (Exception failure) when (ScriptOutcome.Of(failure, call, ct) is { } result)
        {
            return result;
        }
        finally
        {
            binding?.Cached.Release();
            _inFlight.Exit();
        }
    }

    public ValueTask DrainAsync(CancellationToken ct) => new(_inFlight.CloseAsync(ct));

    public async ValueTask DisposeAsync()
    {
        await _inFlight.CloseAsync(CancellationToken.None);
        ClearFailure();
        if (Interlocked.Exchange(ref _binding, null) is { } binding)
        {
            // Code that was only tried is likely to be tried again or deployed.
            runtime.Cache.RemoveVersion(binding.Cached, canEvict: !IsDraft);
        }

        // A stopping node unloads its apps after their last calls, and before it closes the store.
        await runtime.Usage.StoreIfStoppedAsync();
    }

    private static string Describe(ScriptDiagnostic diagnostic) =>
        ScriptOutcome.Shorten($"{diagnostic}");

    private ScriptSource ReadSource() =>
        new(
            App,
            engine,
            package.Files,
            package.Manifest.Functions.Max(function => (long?)function.Limits.Memory)
                ?? runtime.Options.MemoryBytes
        );

    private async Task<Binding> PrepareAsync(Invocation call, CancellationToken ct)
    {
        var time = runtime.Time;
        var began = runtime.Time.GetTimestamp();
        if (_failure is { } last && time.GetElapsedTime(last.Timestamp) < RetryDelay)
        {
            throw Unavailable(last.Reason);
        }

        // The function's own timeout is for its code.
        var canExtend = call.CanExtendDeadline;
        using var wait = WaitCancellation.Of(
            canExtend ? Deadline.After(time, WaitTimeout) : call.Deadline,
            time,
            ct
        );
        try
        {
            var binding = Bind(
                await runtime.Cache.AcquireAsync(ReadSource(), isForCall: true, wait.Token)
            );
            call.ExtendDeadline(canExtend ? time.GetTimestamp() - began : 0);
            ClearFailure();
            return binding;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw Unavailable("It is still being compiled. Try again later.");
        }
        catch (Exception failure) when (failure is ScriptRejectedException or AppRejectedException)
        {
            var reason = ScriptOutcome.Shorten(failure.Message);
            if (
                Interlocked.Exchange(ref _failure, new(reason, time.GetTimestamp()))?.Reason
                != reason
            )
            {
                Log.NotPrepared(runtime.Logger, App, reason);
                runtime.Health.GiveUp(Preparation, App, reason);
            }

            throw Unavailable(reason);
        }
    }

    private Binding Bind(CachedScript cached)
    {
        try
        {
            var binding = new Binding(
                cached,
                ScriptRules.Bind(package.Manifest, cached.Script!.Exports)
            );
            runtime.Cache.AddVersion(cached);
            if (Interlocked.Exchange(ref _binding, binding) is { } former)
            {
                runtime.Cache.RemoveVersion(former.Cached, canEvict: false);
            }

            return binding;
        }
        catch
        {
            cached.Release();
            throw;
        }
    }

    private void ClearFailure()
    {
        if (Interlocked.Exchange(ref _failure, null) is not null)
        {
            runtime.Health.Clear(Preparation, App);
        }
    }

    private InvocationRefusedException Unavailable(string reason) =>
        new(InvocationStatus.Unavailable, $"The script of app '{App}' is not ready: {reason}");

    private sealed record Binding(CachedScript Cached, int[] Exports);

    private sealed record Failure(string Reason, long Timestamp);
}
