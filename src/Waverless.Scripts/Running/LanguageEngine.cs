using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts.Running;

/// <summary>Starts a language once, and limits its concurrent preparations. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores have no wait handles.")]
internal sealed class LanguageEngine(
    IScriptLanguage language,
    int preparationsMax,
    BackgroundHealth health,
    ILogger logger
)
{
    public static readonly WorkKind Starting = new(
        "script_engine",
        "Starting the",
        "Scripts of its language cannot be prepared. The next deployment retries."
    );

    private readonly string _subject = $"{language.Name} engine";
    private readonly Lock _lock = new();

    // Separate, so that runaway deployments cannot delay the first calls of deployed scripts.
    private readonly SemaphoreSlim _deployments = new(preparationsMax);
    private readonly SemaphoreSlim _calls = new(preparationsMax);

    // Slow deployments leave one place to the others.
    private readonly SemaphoreSlim _slow = new(Math.Max(1, preparationsMax - 1));
    private Task<Exception?>? _starting;

    public IScriptLanguage Language => language;

    /// <summary>Returns null when the engine is ready, or else the reason why it did not start.</summary>
    public Task<Exception?> StartAsync(CancellationToken stopping)
    {
        lock (_lock)
        {
            using var flow = ExecutionContext.SuppressFlow();
            return _starting ??= Task.Run(() => StartOnceAsync(stopping), CancellationToken.None);
        }
    }

    public async Task<IPreparedScript> PrepareAsync(
        ScriptPreparation preparation,
        bool isForCall,
        CancellationToken stopping
    )
    {
        if (await StartAsync(stopping) is { } failure)
        {
            stopping.ThrowIfCancellationRequested();
            throw new InvalidOperationException(
                $"The {language.Name} engine did not start: {failure.Message}",
                failure
            );
        }

        if (isForCall || language.SlowPreparationDelay is not { } delay)
        {
            return await HoldAsync(isForCall ? _calls : _deployments, RunAsync, stopping);
        }

        return await HoldAsync(
                _deployments,
                () => TryPrepareAsync(preparation, delay, stopping),
                stopping
            )
            ?? await HoldAsync(_slow, () => HoldAsync(_deployments, RunAsync, stopping), stopping);

        Task<IPreparedScript> RunAsync() => language.PrepareAsync(preparation, stopping);
    }

    private static async Task<T> HoldAsync<T>(
        SemaphoreSlim gate,
        Func<Task<T>> work,
        CancellationToken ct
    )
    {
        await gate.WaitAsync(ct);
        try
        {
            return await work();
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>Returns null if the preparation is slow while all places for slow ones are taken.</summary>
    private async Task<IPreparedScript?> TryPrepareAsync(
        ScriptPreparation preparation,
        TimeSpan delay,
        CancellationToken stopping
    )
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var preparing = language.PrepareAsync(preparation, cancel.Token);
        await ((Task)preparing)
            .WaitAsync(delay, stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (preparing.IsCompleted)
        {
            return await preparing;
        }

        if (!await _slow.WaitAsync(0, CancellationToken.None))
        {
            await cancel.CancelAsync();
            await ((Task)preparing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return preparing.IsCompletedSuccessfully ? await preparing : null;
        }

        try
        {
            return await preparing;
        }
        finally
        {
            _slow.Release();
        }
    }

    private async Task<Exception?> StartOnceAsync(CancellationToken stopping)
    {
        try
        {
            await language.StartAsync(stopping);
            health.Clear(Starting, _subject);
            return null;
        }
        catch (Exception failure)
        {
            // The host can dispose the WebAssembly engine before this runtime.
            if (!stopping.IsCancellationRequested && failure is not ObjectDisposedException)
            {
                Log.EngineFailed(logger, failure, language.Name);
                health.GiveUp(Starting, _subject, failure.Message);
            }

            lock (_lock)
            {
                _starting = null;
            }

            return failure;
        }
    }
}
